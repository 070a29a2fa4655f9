package signin

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/oauth2"

	"cohort/coordinator/auth/oidc"
)

// slowGrant responds to the first token requests with the values in waits, and to the next request with the token.
type slowGrant struct {
	waits []string
	asked []time.Duration // time of each request, relative to start
	start time.Time
}

func (g *slowGrant) StartDevice(context.Context) (*oauth2.DeviceAuthResponse, error) {
	return nil, errors.New("not used")
}

func (g *slowGrant) DeviceToken(_ context.Context, deviceCode string) (idToken, wait string, err error) {
	g.asked = append(g.asked, time.Since(g.start))
	if len(g.asked) <= len(g.waits) {
		return "", g.waits[len(g.asked)-1], nil
	}
	return "the token of " + deviceCode, "", nil
}

func TestDeviceLogin_PollsAtProviderInterval(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		g := &slowGrant{waits: []string{oidc.WaitPending, oidc.WaitSlowDown, oidc.WaitPending}, start: time.Now()}
		got, err := awaitToken(t.Context(), g, &oauth2.DeviceAuthResponse{DeviceCode: "d"})
		want := []time.Duration{5 * time.Second, 10 * time.Second, 20 * time.Second, 30 * time.Second}
		if err != nil || got != "the token of d" || !slices.Equal(g.asked, want) {
			t.Errorf("%q, %v after requests at %v, want %v", got, err, g.asked, want)
		}
		g = &slowGrant{waits: slices.Repeat([]string{oidc.WaitPending}, 100), start: time.Now()}
		_, err = awaitToken(t.Context(), g, &oauth2.DeviceAuthResponse{Interval: 2, Expiry: time.Now().Add(7 * time.Second)})
		if !errors.Is(err, errTimedOut) || len(g.asked) != 3 {
			t.Errorf("a code that has expired: %v after requests at %v", err, g.asked)
		}
	})
}
