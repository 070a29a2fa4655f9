"""Normalizes names and IDs as an import does. The Go package dataplane/table/value defines these rules."""

import re
import unicodedata


def _characters(ranges: str) -> re.Pattern[str]:
    """Return a pattern that matches one character in the given hexadecimal ranges, such as "41-5A 5F"."""
    parts = ("-".join(re.escape(chr(int(end, 16))) for end in span.split("-")) for span in ranges.split())
    return re.compile(f"[{''.join(parts)}]")


_SPACE = _characters("9-D 20 85 A0 1680 2000-200A 2028-2029 202F 205F 3000")
_INVISIBLE = _characters("AD 61C 200B 200E-200F 202A-202E 2060-206F FEFF")
_NON_JOINER, _JOINER = "\u200c", "\u200d"

# The unicodedata module has no script property, so these tables come from Go's unicode package (Unicode 17.0).
# Combining marks of the Inherited script:
_INHERITED = _characters("""
300-36F 485-486 64B-655 670 951-954 1AB0-1ADD 1AE0-1AEB 1CD0-1CD2 1CD4-1CE0 1CE2-1CE8 1CED 1CF4 1CF8-1CF9 1DC0-1DFF
200C-200D 20D0-20F0 302A-302D 3099-309A FE00-FE0F FE20-FE2D 101FD 102E0 1133B 1CF00-1CF2D 1CF30-1CF46 1D167-1D169
1D17B-1D182 1D185-1D18B 1D1AA-1D1AD E0100-E01EF
""")
# Characters after which a joiner has no effect: those below U+0250, and the scripts Latin, Greek, Cyrillic, Han,
# Hiragana, Katakana, Hangul and Hebrew.
_UNJOINED = _characters("""
0-2B8 2E0-2E4 370-373 375-377 37A-37D 37F 384 386 388-38A 38C 38E-3A1 3A3-3E1 3F0-484 487-52F 591-5C7 5D0-5EA 5EF-5F4
1100-11FF 1C80-1C8A 1D00-1DBF 1E00-1F15 1F18-1F1D 1F20-1F45 1F48-1F4D 1F50-1F57 1F59 1F5B 1F5D 1F5F-1F7D 1F80-1FB4
1FB6-1FC4 1FC6-1FD3 1FD6-1FDB 1FDD-1FEF 1FF2-1FF4 1FF6-1FFE 2071 207F 2090-209C 2126 212A-212B 2132 214E 2160-2188
2C60-2C7F 2DE0-2DFF 2E80-2E99 2E9B-2EF3 2F00-2FD5 3005 3007 3021-3029 302E-302F 3038-303B 3041-3096 309D-309F 30A1-30FA
30FD-30FF 3131-318E 31F0-321E 3260-327E 32D0-32FE 3300-3357 3400-4DBF 4E00-9FFF A640-A69F A722-A787 A78B-A7DC A7F1-A7FF
A960-A97C AB30-AB5A AB5C-AB69 AC00-D7A3 D7B0-D7C6 D7CB-D7FB F900-FA6D FA70-FAD9 FB00-FB06 FB1D-FB36 FB38-FB3C FB3E
FB40-FB41 FB43-FB44 FB46-FB4F FE2E-FE2F FF21-FF3A FF41-FF5A FF66-FF6F FF71-FF9D FFA0-FFBE FFC2-FFC7 FFCA-FFCF FFD2-FFD7
FFDA-FFDC 10140-1018E 101A0 10780-10785 10787-107B0 107B2-107BA 16FE2-16FE3 16FF0-16FF6 1AFF0-1AFF3 1AFF5-1AFFB
1AFFD-1AFFE 1B000-1B122 1B132 1B150-1B152 1B155 1B164-1B167 1D200-1D245 1DF00-1DF1E 1DF25-1DF2A 1E030-1E06D 1E08F 1F200
20000-2A6DF 2A700-2B81D 2B820-2CEAD 2CEB0-2EBE0 2EBF0-2EE5D 2F800-2FA1D 30000-3134A 31350-33479
""")

_PLAIN = re.compile(r"[!-~]*")
_WHOLE_NUMBER = re.compile(r"(0|-?[1-9][0-9]*)(?:\.0+)?")
_EXPONENT = re.compile(r"[0-9](\.[0-9]+)?e\+[0-9]{2}|[0-9]\.[0-9]+E[0-9]{1,2}")  # as R and Java write numbers
_LONG_FLOAT = re.compile(r"-?[0-9](\.[0-9]+)?[eE]\+?[0-9]{2,3}|-?[0-9]{16,}\.0+")

# Floats represent all integers below this value exactly. From here on, several integers map to the same float.
EXACT_FLOATS = 1 << 53


def strip_space(text: str) -> str:
    """Remove the whitespace around a text as Go does. str.strip would also remove U+001C to U+001F."""
    return text.strip("".join(_SPACE.findall(text)))


def normalize_name(text: str) -> str:
    """Return text in Unicode NFC, without invisible characters, and with single spaces only between words."""
    if _PLAIN.fullmatch(text):
        return text
    words = (_visible(word) for word in _SPACE.split(text))
    return unicodedata.normalize("NFC", " ".join(word for word in words if word))


def normalize_id(text: str) -> str:
    """Return an ID in the form that is masked: normalized as a name, with 12.0 and 1.2e+01 converted to 12."""
    text = normalize_name(text)
    if _EXPONENT.fullmatch(text) and (number := float(text)).is_integer() and number < EXACT_FLOATS:
        return str(int(number))
    text = normalize_name(text)  # an import also normalizes twice
    whole = _WHOLE_NUMBER.fullmatch(text)
    return whole[1] if whole else text


def find_lost_digits(text: str) -> str | None:
    """Return an explanation if an ID is a float that is too large to be exact."""
    if _LONG_FLOAT.fullmatch(text) and EXACT_FLOATS <= abs(float(text)) < float("inf"):
        return "the number is a float that has lost its last digits: read the column as text or as integers"
    return None


def _visible(word: str) -> str:
    """Remove invisible characters. Joiners remain where they change the rendering, as in Persian, Hindi and emoji."""
    out, letter, held = "", " ", ""
    for c in _INVISIBLE.sub("", word):
        if c in (_NON_JOINER, _JOINER) and _UNJOINED.match(letter):
            continue
        if c == _NON_JOINER:
            held = c  # it has an effect only between two letters
            continue
        out, held = out + held + c, ""
        if not _INHERITED.match(c):
            letter = c
    return out
