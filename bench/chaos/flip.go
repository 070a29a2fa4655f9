package chaos

import (
	"debug/elf"
	byteorder "encoding/binary" // the tests declare the name binary
	"errors"
	"fmt"
	"os"
)

// kernelConstant holds the bits of a float32 coefficient that the CPU kernels use in every training step.
const kernelConstant = 0x3daaaaab

// flippedBit is the bit of kernelConstant that flipBit changes. The results stay finite and plausible.
const flippedBit = 1 << 21

// flipBit changes one bit of a constant in the memory of a node's process, as faulty RAM would. The binary is not changed, so a
// restart repairs the node.
func (c *Cluster) flipBit(id string) error {
	addresses, err := findConstant(c.Binary, kernelConstant)
	if err != nil {
		return fmt.Errorf("flip a bit of %s: %w", id, err)
	}
	memory, err := os.OpenFile(fmt.Sprintf("/proc/%d/mem", c.PID(id)), os.O_WRONLY, 0)
	if err != nil {
		return fmt.Errorf("flip a bit of %s: %w", id, err)
	}
	flipped := byteorder.LittleEndian.AppendUint32(nil, kernelConstant^flippedBit)
	for _, address := range addresses {
		_, failure := memory.WriteAt(flipped, address)
		err = errors.Join(err, failure)
	}
	return errors.Join(err, memory.Close())
}

// findConstant returns the addresses of a 32-bit value in the read-only data of a program that is not position-independent.
func findConstant(program string, value uint32) (addresses []int64, err error) {
	f, err := elf.Open(program)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // read only
	section := f.Section(".rodata")
	data, err := section.Data()
	if err != nil {
		return nil, err
	}
	for at := 0; at+4 <= len(data); at += 4 {
		if byteorder.LittleEndian.Uint32(data[at:]) == value {
			addresses = append(addresses, int64(section.Addr)+int64(at))
		}
	}
	if len(addresses) == 0 {
		return nil, fmt.Errorf("%s does not contain the constant %#x", program, value)
	}
	return addresses, nil
}
