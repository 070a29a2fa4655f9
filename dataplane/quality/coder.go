package quality

import "encoding/binary"

// A coder either writes values or reads them, so that one function describes a format for both directions. After a failure, it
// reads zeros and empty lists.
type coder struct {
	data      []byte // written so far, or not read yet
	isReading bool
	hasFailed bool
	skills    int // every skill number is below this number
}

// transfer writes or reads integers as varints.
func transfer[T ~uint8 | ~int32 | ~uint32 | ~int64 | ~uint64 | ~int](c *coder, values ...*T) {
	for _, v := range values {
		if !c.isReading {
			c.data = binary.AppendVarint(c.data, int64(*v))
			continue
		}
		read, size := binary.Varint(c.data)
		c.data = c.data[max(size, 0):]
		*v = T(read)
		c.require(size > 0 && int64(*v) == read)
	}
}

// require ends the reading unless a condition holds.
func (c *coder) require(condition bool) {
	if c.isReading && !condition {
		c.hasFailed = true
		c.data = nil
	}
}

// transferLength writes or reads the length of a list, whose elements take at least one byte each.
func (c *coder) transferLength(length int) int {
	transfer(c, &length)
	c.require(length >= 0 && length <= len(c.data))
	if c.hasFailed {
		return 0
	}
	return length
}

func transferList[T any](c *coder, list *[]T, transferElement func(*T)) {
	length := c.transferLength(len(*list))
	if c.isReading {
		*list = make([]T, length)
	}
	for k := range *list {
		transferElement(&(*list)[k])
	}
}

func (c *coder) transferText(text *string) {
	length := c.transferLength(len(*text))
	if !c.isReading {
		c.data = append(c.data, *text...)
		return
	}
	*text = string(c.data[:length])
	c.data = c.data[length:]
}

func (c *coder) transferBool(b *bool) {
	n := oneIf(*b)
	transfer(c, &n)
	*b = n != 0
}

func (c *coder) transferSkill(skill *uint32) {
	transfer(c, skill)
	c.require(int(*skill) < c.skills)
}
