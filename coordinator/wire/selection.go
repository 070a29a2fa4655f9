package wire

import (
	"net/url"
	"strings"
)

// Selection limits a response about a student to some skills and fields. The zero value selects everything.
type Selection struct {
	// Skills limits the response fields p, mastery, progress, reviews and beyond_data_skills to these skills, and the recommended next
	// skill is chosen among them. Empty means all skills. A NextRequest lists its skills in its body instead.
	Skills []string
	// Fields lists the optional fields that the response has. Nil means all but FieldReviews; an empty list means none.
	Fields []string
}

// The optional fields of responses about a student. See Selection.
const (
	FieldP       = "p"
	FieldNext    = "next"
	FieldMastery = "mastery"
	FieldHistory = "history" // only in a StudentView
	FieldReviews = "reviews" // only in a StudentView or StudentStanding, and not by default

	FieldBlocked = "blocked" // only in a NextReply
	FieldUnknown = "unknown" // only in a NextReply
	FieldReason  = "reason"  // only in a NextReply
)

// Query returns the query parameters that request the selection.
func (s Selection) Query() url.Values {
	query := url.Values{}
	for _, skill := range s.Skills {
		query.Add("skill", skill)
	}
	if s.Fields != nil {
		query.Set("fields", strings.Join(s.Fields, ","))
	}
	return query
}
