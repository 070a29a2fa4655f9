package node

import (
	"os"
	"slices"
	"testing"
)

func TestLoopbackNames_ListsTheNamesOfALoopbackListenerOnly(t *testing.T) {
	machine, err := os.Hostname()
	if err != nil {
		t.Fatal(err)
	}
	for address, want := range map[string]bool{
		"127.0.0.2:7070": true, "[::1]:7070": true, "localhost:7070": true, "0.0.0.0:7070": false, ":7070": false, "192.0.2.7:7070": false,
	} {
		names := Coordinator{HTTP: address, Advertise: "c1.school.example", TLS: TLS{Names: []string{"api.school.example"}}}.loopbackNames()
		if got := names != nil; got != want {
			t.Errorf("%s: has names = %t, want %t", address, got, want)
		}
		for _, name := range []string{machine, "c1.school.example", "api.school.example"} {
			if got := slices.Contains(names, name); got != want {
				t.Errorf("%s: lists %s = %t, want %t", address, name, got, want)
			}
		}
	}
}
