package attempts

// The first byte of a packed text gives its form. The empty text is packed into no bytes. Every text has exactly one packed
// form, so packed texts are equal if and only if the texts are.
const (
	formPlain = 0
	formHex   = 1 // hexadecimal digits, two per byte
	formUUID  = 2 // with formHex: the text has the dashes of a UUID
	formUpper = 4 // with formHex: the digits are upper case
)

const (
	uuidLength   = 36
	uuidDigits   = 32 // the length without the dashes
	minHexLength = 16 // shorter texts gain more from prefix compression
)

// isUUIDDash reports whether a UUID, whose groups have 8-4-4-4-12 digits, has a dash at the given index.
func isUUIDDash(at int) bool { return at == 8 || at == 13 || at == 18 || at == 23 }

// packText appends the packed form of a text. A long hexadecimal text or a UUID takes one byte per two digits. Any
// other text is copied unchanged after the byte formPlain.
func packText(to []byte, text string) []byte {
	if text == "" {
		return to
	}
	if len(text) >= minHexLength && len(text)%2 == 0 {
		if packed, ok := packHex(to, text); ok {
			return packed
		}
	}
	to = append(to, formPlain)
	return append(to, text...)
}

// packHex packs a text of even length. ok is false unless it is a UUID or hexadecimal, with all letters in one case.
func packHex(to []byte, text string) (packed []byte, ok bool) {
	start := len(to)
	form := byte(formHex)
	hasLower := false
	digits := 0
	if len(text) == uuidLength && text[8] == '-' {
		form |= formUUID
	}
	to = append(to, 0) // placeholder for the form
	for at := range len(text) {
		digit := text[at]
		switch {
		case form&formUUID != 0 && isUUIDDash(at):
			if digit != '-' {
				return nil, false
			}
			continue
		case '0' <= digit && digit <= '9':
			digit -= '0'
		case 'a' <= digit && digit <= 'f':
			digit = digit - 'a' + 10
			hasLower = true
		case 'A' <= digit && digit <= 'F':
			digit = digit - 'A' + 10
			form |= formUpper
		default:
			return nil, false
		}
		digits++
		if digits%2 == 1 { // the first digit of a pair takes the high four bits of a new byte
			to = append(to, digit<<4)
		} else {
			to[len(to)-1] |= digit
		}
	}
	to[start] = form
	isMixedCase := hasLower && form&formUpper != 0
	return to, !isMixedCase
}

// appendUnpacked is the inverse of packText.
func appendUnpacked(to, packed []byte) []byte {
	if len(packed) == 0 {
		return to
	}
	form := packed[0]
	text := packed[1:]
	if form == formPlain {
		return append(to, text...)
	}
	digits := "0123456789abcdef"
	if form&formUpper != 0 {
		digits = "0123456789ABCDEF"
	}
	hasDashes := form&formUUID != 0 && 2*len(text) == uuidDigits
	start := len(to)
	for _, pair := range text {
		if hasDashes && isUUIDDash(len(to)-start) {
			to = append(to, '-')
		}
		to = append(to, digits[pair>>4], digits[pair&15])
	}
	return to
}
