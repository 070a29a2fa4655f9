package value

import (
	"math"
	"math/big"
	"slices"
	"strconv"
)

// TwosComplement decodes a signed integer of any length, big-endian.
func TwosComplement(raw []byte) *big.Int {
	v := new(big.Int).SetBytes(raw)
	if len(raw) > 0 && raw[0] >= 0x80 { // the sign bit is set
		modulus := new(big.Int).Lsh(big.NewInt(1), uint(8*len(raw)))
		v.Sub(v, modulus)
	}
	return v
}

// AppendDecimal appends v / 10^scale without trailing zeros, so that a whole number has no decimals.
func AppendDecimal(buf []byte, v *big.Int, scale int) []byte {
	digits := new(big.Int).Abs(v).Append(nil, 10)
	if v.Sign() < 0 {
		buf = append(buf, '-')
	}
	if scale <= 0 {
		return append(buf, digits...)
	}
	if missing := scale + 1 - len(digits); missing > 0 { // pad, so that one digit precedes the point
		digits = append(slices.Repeat([]byte{'0'}, missing), digits...)
	}
	whole := digits[:len(digits)-scale]
	decimals := digits[len(digits)-scale:]
	for len(decimals) > 0 && decimals[len(decimals)-1] == '0' {
		decimals = decimals[:len(decimals)-1]
	}
	buf = append(buf, whole...)
	if len(decimals) > 0 {
		buf = append(buf, '.')
		buf = append(buf, decimals...)
	}
	return buf
}

// AppendRounded is like AppendFloat, but for numbers that may be IDs. From 2^53 on, a float cannot represent every
// integer, so AppendRounded uses exponent notation to show that digits may have been lost.
func AppendRounded(buf []byte, v float64, bits int) []byte {
	const exact = 1 << 53
	if math.Abs(v) >= exact && !math.IsInf(v, 0) {
		return strconv.AppendFloat(buf, v, 'e', -1, bits)
	}
	return AppendFloat(buf, v, bits)
}
