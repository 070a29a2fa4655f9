package quality

import (
	"fmt"
	"math"
)

// minStudents is the number of students that each dataset needs for a drift comparison.
const minStudents = 50

// answers has a student's answers on the days that are compared, by skill.
type answers struct {
	n, right int64
	skills   []skillAnswers
}

type skillAnswers struct {
	skill    uint32
	n, right int64
}

// days is the range of days [from, to), counted backwards from a profile's time.
type days struct{ from, to int32 }

// A pairing has the answers of two profiles that are compared with each other.
type pairing struct {
	ref, cand   []answers // the accepted dataset and the candidate
	description string    // what is compared and why, for the report
	mostlySame  bool      // most of the candidate's students are also in the accepted dataset; always false if recent days are compared
}

// pairProfiles chooses what to compare. If event times are real dates, it compares the days since the accepted
// dataset's run with an earlier period that has the same length and weekdays. It ignores the candidate's older days,
// which have already been accepted and would hide a recent change. If days cannot be compared, it compares whole
// histories.
func pairProfiles(ref, cand *Profile) pairing {
	why := "event times are no clock in both"
	if ref.Clock && cand.Clock {
		var p *pairing
		p, why = pairRecentDays(ref, cand)
		if p != nil {
			return *p
		}
	}
	p := pairing{ref: answersWithin(&ref.Whole, days{wholeDay, 0}), cand: answersWithin(&cand.Whole, days{wholeDay, 0})}
	p.description = "whole histories with whole histories, since " + why
	p.mostlySame = 2*fractionKnown(&ref.Whole, &cand.Whole) > 1
	if p.mostlySame {
		p.description += "; most students are in both"
	}
	return p
}

// pairRecentDays pairs recent days of both profiles. If that is not possible, it returns nil and
// says why.
func pairRecentDays(ref, cand *Profile) (*pairing, string) {
	const dayMilli = day / millisecond
	gap := (cand.At - ref.At) / dayMilli
	if gap < 1 {
		return nil, "the accepted dataset is not older by a day"
	}
	back := (gap+6)/7*7 - gap // shifts the reference period back by this many days, so that the weekdays match
	n := min(gap, recentDays-back)
	if ref.First > ref.At*millisecond-(back+n)*day {
		return nil, fmt.Sprintf("the accepted dataset holds less than the %s to compare with", plural(back+n, "day"))
	}
	p := &pairing{
		ref:  answersWithin(&ref.Recent, days{int32(back), int32(back + n)}),
		cand: answersWithin(&cand.Recent, days{0, int32(n)}),
	}
	if len(p.cand) < minStudents || len(p.ref) < minStudents {
		return nil, fmt.Sprintf("the last %s have %s, and those before %d: too few", plural(n, "day"), plural(len(p.cand), "student"), len(p.ref))
	}
	end := ref.At*millisecond - back*day
	p.description = fmt.Sprintf("the %s to %s with the %d to %s", plural(n, "day"), formatTimestamp(cand.At*millisecond), n, formatTimestamp(end))
	return p, ""
}

// answersWithin sums up the cells of the given days for each student who has any.
func answersWithin(s *Sample, d days) []answers {
	var all []answers
	place := map[uint32]int{}
	for _, v := range s.Students {
		var a answers
		clear(place)
		for _, c := range v.cells {
			if c.day < d.from || c.day >= d.to {
				continue
			}
			k, ok := place[c.skill]
			if !ok {
				k = len(a.skills)
				place[c.skill] = k
				a.skills = append(a.skills, skillAnswers{skill: c.skill})
			}
			a.skills[k].n += int64(c.n)
			a.skills[k].right += int64(c.right)
			a.n += int64(c.n)
			a.right += int64(c.right)
		}
		if a.n > 0 {
			all = append(all, a)
		}
	}
	return all
}

// fractionKnown estimates the fraction of cand's students who are also in ref's dataset. It considers only students
// whose hash is at most the largest hash in ref, because ref is guaranteed to contain such a student if its dataset
// does.
func fractionKnown(ref, cand *Sample) float64 {
	upTo := uint64(math.MaxUint64)
	if n := len(ref.Students); n > 0 && ref.Of > int64(n) {
		upTo = ref.Students[n-1].hash
	}
	var both, all int64
	k := 0
	for _, v := range cand.Students {
		if v.hash > upTo {
			break
		}
		for k < len(ref.Students) && ref.Students[k].hash < v.hash {
			k++
		}
		all++
		if k < len(ref.Students) && ref.Students[k].hash == v.hash {
			both++
		}
	}
	return ratioOf(both, all)
}
