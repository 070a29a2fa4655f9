package node

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// User IDs without an account.
const (
	serviceUID = 61234
	otherUID   = 61235
)

func TestOwnership_AdmitsOnlyUsersWhoCannotLockOutTheOwner(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		ownership
		user int
		want bool
	}{
		"the service":                       {ownership{uid: serviceUID, hasData: true}, serviceUID, true},
		"sudo":                              {ownership{uid: serviceUID, hasData: true}, rootUID, false},
		"sudo before the first start":       {ownership{uid: serviceUID}, rootUID, false},
		"a member of the service's group":   {ownership{uid: serviceUID, hasData: true}, otherUID, false},
		"a pod on a new volume":             {ownership{uid: rootUID, isVolume: true}, serviceUID, true},
		"a pod with a new user ID":          {ownership{uid: serviceUID, hasData: true, isVolume: true}, otherUID, true},
		"root on a pod's volume":            {ownership{uid: serviceUID, hasData: true, isVolume: true}, rootUID, false},
		"a container in a user's directory": {ownership{uid: otherUID}, serviceUID, true},
	} {
		if got := c.admits(c.user); got != c.want {
			t.Errorf("%s: admits = %t, want %t", name, got, c.want)
		}
	}
}

func TestLock_RefusesRootBeforeChangingAnotherUsersData(t *testing.T) {
	t.Parallel()
	if os.Geteuid() != rootUID {
		t.Skip("changing a file's owner needs root")
	}
	const noLock = -1
	for name, c := range map[string]struct {
		dirOwner, lockOwner int
		refused             bool
	}{
		"an empty directory":            {serviceUID, noLock, true},
		"a service's directory":         {serviceUID, serviceUID, true},
		"a pod's volume":                {rootUID, serviceUID, true},
		"a container that runs as root": {otherUID, rootUID, false},
	} {
		dir := t.TempDir()
		path := filepath.Join(dir, lockFile)
		err := os.Chown(dir, c.dirOwner, 0)
		wantEntries := 0
		if c.lockOwner != noLock {
			err = errors.Join(err, os.WriteFile(path, nil, 0o600), os.Chown(path, c.lockOwner, 0))
			wantEntries = 1
		}
		if err != nil {
			t.Fatal(err)
		}
		lock, err := Lock(dir)
		if (err != nil) != c.refused {
			t.Fatalf("%s: Lock = %v, want refused = %t", name, err, c.refused)
		}
		if !c.refused {
			_ = lock.Close()
			continue
		}
		if !errors.Is(err, ErrDir) || !strings.Contains(err.Error(), "--reuid 61234") {
			t.Errorf("%s: Lock = %v, want ErrDir with the user to run as", name, err)
		}
		if err := explainDenial(dir, fs.ErrPermission); !strings.Contains(err.Error(), "user 61234") {
			t.Errorf("%s: explainDenial = %v, want the owner", name, err)
		}
		entries, _ := os.ReadDir(dir)
		text, _ := os.ReadFile(path)
		if len(entries) != wantEntries || len(text) > 0 {
			t.Errorf("%s: got the files %v and the lock %q, want no change", name, entries, text)
		}
	}
}

func TestAssignsOwner_ComparesTheOwnerOfANewFile(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if own, other := assignsOwner(dir, os.Geteuid()), assignsOwner(dir, os.Geteuid()+1); !own || other {
		t.Errorf("got %t for this user and %t for another, want true and false", own, other)
	}
}
