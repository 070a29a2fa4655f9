package consensus

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestFollowers_ReportOnlyMembersThatStoreNothing(t *testing.T) {
	t.Parallel()
	const (
		term       = 2
		leaderLast = 1000
		seconds    = 60
	)
	respond := func(all *followers, match, lastLog uint64) {
		all.recordResponse("c2", acknowledgment{term: term, match: match}, lastLog, leaderLast)
	}
	sendSnapshot := func(all *followers, d time.Duration, isInstalled bool) {
		go all.recordSnapshot("c2", term, func() bool {
			<-time.After(d)
			return isInstalled
		})
	}
	for _, tc := range []struct {
		name       string
		eachSecond func(all *followers, second uint64)
		want       bool
	}{
		{"has the whole log", func(all *followers, _ uint64) { respond(all, leaderLast, leaderLast) }, false},
		{"catches up", func(all *followers, second uint64) { respond(all, second, second) }, false},
		{"stores too slowly to acknowledge", func(all *followers, second uint64) { respond(all, 0, second/10) }, false},
		{"responds only to heartbeats", func(all *followers, _ uint64) { respond(all, 7, 7) }, true},
		{"never responds", func(*followers, uint64) {}, true},
		{"had the whole log, and fell silent", func(all *followers, second uint64) {
			if second < 10 {
				respond(all, leaderLast, leaderLast)
			}
		}, true},
		{"has just returned", func(all *followers, second uint64) {
			if second == 0 || second > seconds-10 {
				respond(all, 7, 7)
			}
		}, false},
		{"receives a large snapshot", func(all *followers, second uint64) {
			respond(all, 7, 7)
			if second == 0 {
				sendSnapshot(all, (seconds+1)*time.Second, true)
			}
		}, false},
		{"receives a snapshot again", func(all *followers, second uint64) {
			respond(all, 7, 7)
			if second%31 == 0 {
				sendSnapshot(all, 30*time.Second, second > 0)
			}
		}, false},
		{"fails to store snapshots", func(all *followers, second uint64) {
			respond(all, 7, 7)
			if second%10 == 5 {
				sendSnapshot(all, 9*time.Second, false)
			}
		}, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				all := &followers{absence: DefaultTimings().Stall(), byID: map[raft.ServerID]*followerState{}}
				all.expectResponse("c2", term)
				for second := range uint64(seconds) {
					tc.eachSecond(all, second)
					<-time.After(time.Second)
				}
				got := len(all.notStoring([]string{"c1", "c2"}, term, DefaultTimings().Stuck())) > 0
				if got != tc.want {
					t.Errorf("reported = %t, want %t", got, tc.want)
				}
				if later := all.notStoring([]string{"c2"}, term+1, 0); later != nil {
					t.Errorf("reported %v in the next term, want nobody", later)
				}
				<-time.After(time.Minute) // lets the snapshots end
			})
		})
	}
}
