// Package reword turns stored reasons into the wording that users see.
//
// The reasons why rows are rejected, and the texts of quality reports, are part of content-addressed results. Changing them
// would change the hashes of extractions and reports, so they are stored as they are and reworded for display.
package reword

import "strings"

// Stored returns a stored reason or report text in the wording for display. The result must not be written to a
// content-addressed blob.
func Stored(text string) string { return phrases.Replace(text) }

// phrases lists each stored phrase, followed by its wording for display.
var phrases = strings.NewReplacer( //nolint:gochecknoglobals // a constant table
	// Reasons why a row is rejected.
	"the value is neither 1 nor 0, nor a word such as true or false: say data",
	"the value is not 1, 0 or a word such as true or false: set data",
	", or equals: COLUMN where another column has the right answer",
	", or equals: COLUMN if another column contains the correct answer",
	"holds an object or a list, not one value", "contains an object or a list, not a single value",
	"holds an object, or a list of other values than texts and numbers",
	"contains an object, or a list of values that are not text or numbers",
	": name the value in it, ", ": name a field inside it, such as ",
	"a number that Kafka Connect has written as bytes in base64, and nothing says where its decimals begin",
	"Kafka Connect wrote this number as base64 bytes without its scale",
	"a number that is no date, among dates", "the value is a number, but the other values in the column are dates",
	"the value is no date such as 20240331, as the others are",
	"the value is not a date such as 20240331, unlike the other values in the column",
	"a spreadsheet has shortened the number to one such as", "a spreadsheet has rounded the number to a form such as",
	"the number was a float, and has lost its last digits", "the number was stored as a float and lost its last digits",
	", so that several are the same", ", so different values have become equal",
	"too many values in each other", "values are nested too deeply",
	"neither comma nor brace", "expected a comma or a closing brace",
	"neither comma nor bracket", "expected a comma or a closing bracket",
	"no end of a string", "unterminated string",
	"the value is no whole number", "the value is not a whole number",
	"the value is no response time", "the value is not a response time",
	"the comma may stand before decimals or between thousands", "the comma could be a decimal or a thousands separator",
	`stands for a missing value, and data.columns.missing: [""] makes it a name`,
	`is read as a missing value; to read it as a name, set data.columns.missing: [""]`,
	"the row has another number of fields than the header", "the row has a different number of fields than the header",
	"a quote is not closed, or stands inside a quoted field", "a quote is not closed, or is not escaped inside a quoted field",
	"a NUL byte: this is no text file", "the file contains a NUL byte, so it is not a text file",
	"the value is no time: want ", "the value is not a time: expected ",
	"the number is no time in ", "the number is not a plausible time in ",
	" but one in ", ", but it is in ",
	"the number gives an order and no time: source.from and source.to can't be compared with it",
	"the number is not a Unix time, so it cannot be compared with source.from and source.to",
	"the time ends in the name of a zone: write an offset such as +01:00, or no zone and set",
	"the time ends in a zone name: write an offset such as +01:00, or remove the zone and set",
	"day and month are in another order than in the rest of the column",
	"the order of day and month differs from the rest of the column",
	"in all dates of the column either number may be the month", "the order of day and month is ambiguous in every date of the column",
	"either number of the date may be the month", "the order of day and month is ambiguous",
	"make them one form", "use one format",
	"the value begins with a zero byte, like those of a schema registry",
	"the value begins with a zero byte, as values from a schema registry do",
	"but no id of a schema follows", "but no schema ID follows",
	"of the registry is no Avro schema that can be read", "of the registry is not a valid Avro schema",
	"holds a zero byte: only keys and headers that are texts are read",
	"contains a zero byte: only text keys and headers are supported",

	// Texts of quality reports.
	"that equal another one of the student at that time, and may be it or a second answer: map",
	"that equal another event of the student at the same time, and may be duplicates or separate answers: set",
	"every answer has its place in time", "the order of all answers is known",
	"at a time of others without id and item: one answer under several skills can't be told from several",
	"without id and item at the same time as other events: one answer with several skills cannot be distinguished from separate answers",
	"share their time with others of the student, and were put in order by lot",
	"have the same time as another answer of the student, so they were ordered pseudo-randomly",
	"; map data.columns.order, or a finer time", "; set data.columns.order, or use more precise times",
	"they give an order and no time, or have another unit than data.columns.time_unit says. They can't be",
	"they are sequence numbers, or data.columns.time_unit is wrong. They cannot be",
	"with a time unit a thousand times as fine", "with a time unit 1,000 times smaller",
	"with a time unit a thousand times as coarse", "with a time unit 1,000 times larger",
	"difference of the share right", "difference in the fraction correct",
	"the share right went from", "the fraction correct changed from",
	"are too few to compare: it takes", "are too few to compare: the minimum is",
	"most students are in both datasets: they have answered on", "most students are in both datasets, and their histories have grown",
	"within what chance gives", "within random variation",
	"no bound is set", "no threshold is set",
	" are no events", " are not valid events",
	"not of their type or out of range", "of the wrong type or out of range",
	" is no time of a log that is extracted on ", " is not a plausible time for a log extracted on ",
	"event times are no clock in both", "the datasets do not both have real timestamps",
	"the accepted dataset is not older by a day", "the accepted dataset is not at least a day older",
)
