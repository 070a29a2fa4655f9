package client_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
	"cohort/dataplane/featurelevel"
)

func TestRegister_KeepsWorkerWithPoolFromOlderCluster(t *testing.T) {
	for _, tc := range []struct {
		level int
		pool  string
		want  bool
	}{
		{level: featurelevel.Pools - 1, pool: "red", want: false},
		{level: featurelevel.Pools - 1, want: true},
		{level: featurelevel.Pools, pool: "red", want: true},
	} {
		t.Run(fmt.Sprint(tc.level, tc.pool), func(t *testing.T) {
			var isRegistered atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPost {
					isRegistered.Store(true)
				}
				w.Header().Set("Content-Type", "application/json")
				_, _ = fmt.Fprintf(w, `{"feature_level": %d}`, tc.level)
			}))
			defer server.Close()
			api := client.New([]string{server.URL}, client.Options{})
			defer api.Close()
			_, err := api.Register(t.Context(), wire.Node{ID: "w", Pool: tc.pool})
			if got := isRegistered.Load(); got != tc.want {
				t.Errorf("registered = %t, want %t", got, tc.want)
			}
			if got := err == nil; got != tc.want {
				t.Errorf("error = %v, want success: %t", err, tc.want)
			}
		})
	}
}
