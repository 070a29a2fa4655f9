package postgres

import (
	"github.com/jackc/pgx/v5/pgtype"

	"cohort/dataplane/table/schema"
	"cohort/dataplane/table/value"
)

// pgFieldReader returns the wire format in which to request a field, and the function that converts its values to text.
// An array is read as a list of skills in the skill column, and as plain text elsewhere. The rules before
// schema.TimeRules read a timestamp without a zone as UTC.
func pgFieldReader(f schema.Field, oid uint32, rules schema.Rules) (int16, pgAppend) {
	if oid == pgOIDTimestamp && !rules.Before(schema.TimeRules) {
		return pgBinary, appendPgLocalTime
	}
	types := pgtype.NewMap()
	if t, known := types.TypeForOID(oid); known && f == schema.FieldSkill {
		if _, isArray := t.Codec.(*pgtype.ArrayCodec); isArray {
			return pgText, pgListReader(types)
		}
	}
	return pgReader(oid)
}

// pgListReader returns a function that joins the elements of an array, which is given as text.
// Elements that are NULL or empty are left out.
func pgListReader(types *pgtype.Map) pgAppend {
	var items []*string
	scan := types.PlanScan(pgtype.TextArrayOID, pgText, &items)
	return func(dst, v []byte) ([]byte, error) {
		if scan.Scan(v, &items) != nil {
			return dst, errPgValue // the library's error may contain the value
		}
		start := len(dst)
		for _, item := range items {
			if item == nil || *item == "" {
				continue
			}
			if len(dst) > start {
				dst = append(dst, value.ListSeparator...)
			}
			dst = append(dst, *item...)
		}
		return dst, nil
	}
}
