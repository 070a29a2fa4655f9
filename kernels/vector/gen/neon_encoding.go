package main

import (
	"fmt"
	"strings"
)

// A vreg is the number of a NEON register.
type vreg int

// An encoding describes one form of a NEON instruction.
type encoding struct {
	opcode uint32 // the instruction with register 0 for every operand
	syntax string // as GNU objdump prints it, with a verb for each register
}

// The operands of the common forms.
const (
	threeWords   = " v%d.4s, v%d.4s, v%d.4s"
	threeDoubles = " v%d.2d, v%d.2d, v%d.2d"
	threeBytes   = " v%d.16b, v%d.16b, v%d.16b"
	twoWords     = " v%d.4s, v%d.4s"
	twoDoubles   = " v%d.2d, v%d.2d"
)

// neonEncodings lists the instructions that the kernels use, all from ARMv8.0. Go's assembler lacks most of them. The
// suffix .d selects two 64-bit lanes instead of four 32-bit lanes.
//
//nolint:gochecknoglobals // constant
var neonEncodings = map[string]encoding{
	"fadd":     {0x4e20d400, "fadd" + threeWords},
	"fsub":     {0x4ea0d400, "fsub" + threeWords},
	"fmul":     {0x6e20dc00, "fmul" + threeWords},
	"fdiv":     {0x6e20fc00, "fdiv" + threeWords},
	"fmla":     {0x4e20cc00, "fmla" + threeWords}, // d += n·m, rounded once
	"fmls":     {0x4ea0cc00, "fmls" + threeWords}, // d −= n·m, rounded once
	"fmla[0]":  {0x4f801000, "fmla" + twoWords + ", v%d.s[0]"},
	"fmla[1]":  {0x4fa01000, "fmla" + twoWords + ", v%d.s[1]"},
	"fmla[2]":  {0x4f801800, "fmla" + twoWords + ", v%d.s[2]"},
	"fmla[3]":  {0x4fa01800, "fmla" + twoWords + ", v%d.s[3]"},
	"fmax":     {0x4e20f400, "fmax" + threeWords}, // returns a NaN operand, as does fmin
	"fmin":     {0x4ea0f400, "fmin" + threeWords},
	"fabs":     {0x4ea0f800, "fabs" + twoWords},
	"fsqrt":    {0x6ea1f800, "fsqrt" + twoWords},
	"fcmeq":    {0x4e20e400, "fcmeq" + threeWords},
	"fcmgt":    {0x6ea0e400, "fcmgt" + threeWords},
	"facgt":    {0x6ea0ec00, "facgt" + threeWords}, // |n| > |m|
	"fcmle #0": {0x6ea0d800, "fcmle" + twoWords + ", #0.0"},
	"faddp":    {0x7e30d800, "faddp s%d, v%d.2s"}, // adds lanes 0 and 1

	"fadd.d":   {0x4e60d400, "fadd" + threeDoubles},
	"fsub.d":   {0x4ee0d400, "fsub" + threeDoubles},
	"fmul.d":   {0x6e60dc00, "fmul" + threeDoubles},
	"fdiv.d":   {0x6e60fc00, "fdiv" + threeDoubles},
	"fmax.d":   {0x4e60f400, "fmax" + threeDoubles},
	"fcmgt.d":  {0x6ee0e400, "fcmgt" + threeDoubles},
	"frintm.d": {0x4e619800, "frintm" + twoDoubles}, // rounds down
	"fcvtns.d": {0x4e61a800, "fcvtns" + twoDoubles}, // converts to int64, with ties to even
	"scvtf.d":  {0x4e61d800, "scvtf" + twoDoubles},  // converts from int64

	// Conversions of the lower or upper two float32 to and from float64.
	"fcvtl":  {0x0e617800, "fcvtl v%d.2d, v%d.2s"},
	"fcvtl2": {0x4e617800, "fcvtl2 v%d.2d, v%d.4s"},
	"fcvtn":  {0x0e616800, "fcvtn v%d.2s, v%d.2d"},
	"fcvtn2": {0x4e616800, "fcvtn2 v%d.4s, v%d.2d"},

	"movi #0": {0x6f00e400, "movi v%d.2d, #0x0"},
	"and":     {0x4e201c00, "and" + threeBytes},
	"bic":     {0x4e601c00, "bic" + threeBytes}, // n &^ m
	"orr":     {0x4ea01c00, "orr" + threeBytes},
	"orn":     {0x4ee01c00, "orn" + threeBytes}, // n | ^m
	"eor":     {0x6e201c00, "eor" + threeBytes},
	"bit":     {0x6ea01c00, "bit" + threeBytes}, // copies n to d where m is set
	"bif":     {0x6ee01c00, "bif" + threeBytes}, // copies n to d where m is clear

	"add":       {0x4ea08400, "add" + threeWords},
	"sub":       {0x6ea08400, "sub" + threeWords},
	"umax":      {0x6ea06400, "umax" + threeWords},
	"cmtst":     {0x4ea08c00, "cmtst" + threeWords}, // n & m ≠ 0
	"cmhs":      {0x6ea03c00, "cmhs" + threeWords},  // n ≥ m, unsigned
	"shl #23":   {0x4f375400, "shl" + twoWords + ", #23"},
	"ushr #16":  {0x6f300400, "ushr" + twoWords + ", #16"},
	"addv":      {0x4eb1b800, "addv s%d, v%d.4s"},
	"umaxv":     {0x6eb0a800, "umaxv s%d, v%d.4s"},
	"umull":     {0x2ea0c000, "umull v%d.2d, v%d.2s, v%d.2s"},
	"umull2":    {0x6ea0c000, "umull2 v%d.2d, v%d.4s, v%d.4s"},
	"add.d":     {0x4ee08400, "add" + threeDoubles},
	"abs.d":     {0x4ee0b800, "abs" + twoDoubles},
	"shl.d #52": {0x4f745400, "shl" + twoDoubles + ", #52"},

	"uzp1":   {0x4e801800, "uzp1" + threeWords}, // the even lanes of n, and then of m
	"uzp2":   {0x4e805800, "uzp2" + threeWords}, // the odd lanes
	"zip1":   {0x4e803800, "zip1" + threeWords}, // interleaves the lower halves of n and m
	"zip2":   {0x4e807800, "zip2" + threeWords}, // interleaves the upper halves
	"zip2.d": {0x4ec07800, "zip2" + threeDoubles},
}

// emit generates a vector instruction as a raw word, with its syntax in a comment. The operands are in Arm's order: the
// destination d, and then the sources n and m.
func (n *neon) emit(name string, operands ...vreg) {
	e, known := neonEncodings[name]
	if !known || strings.Count(e.syntax, "%d") != len(operands) {
		panic(fmt.Sprintf("no instruction %s with %d operands", name, len(operands)))
	}
	word := e.opcode
	var numbers []any
	for k, register := range operands {
		word |= uint32(register) << []int{0, 5, 16}[k]
		numbers = append(numbers, register)
	}
	n.op("WORD $0x%08x // %s", word, fmt.Sprintf(e.syntax, numbers...))
}
