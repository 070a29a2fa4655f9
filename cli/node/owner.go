package node

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"syscall"
)

const rootUID = 0

// ownership describes to whom a data directory belongs.
type ownership struct {
	uid, gid int  // of the data, or of the directory if it has no data
	hasData  bool // a node has used the directory
	// isVolume is true if the directory belongs to root or passes its group on to new files. Kubernetes shares such a
	// volume with a pod through the group, and the pod's user ID may change.
	isVolume bool
}

// readOwnership returns the ownership of a data directory. The data counts more than the directory, which a container's
// host may have created.
func readOwnership(dir string) (ownership, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return ownership{}, err
	}
	var o ownership
	o.uid, o.gid = ownerOf(info)
	o.isVolume = o.uid == rootUID || info.Mode()&fs.ModeSetgid != 0
	// The lock file comes first, because a directory such as raft may be a mount point.
	for _, name := range []string{lockFile, filepath.Join("raft", "log.db")} {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil {
			o.uid, o.gid = ownerOf(info)
			o.hasData = true
			break
		}
	}
	return o, nil
}

func ownerOf(info fs.FileInfo) (uid, gid int) {
	stat := info.Sys().(*syscall.Stat_t) //nolint:errcheck,forcetypeassert // true on every Unix system
	return int(stat.Uid), int(stat.Gid)
}

// admits reports whether a user may write to the directory without locking out its owner. A node's files are private to
// the user who creates them, and only root can open them regardless.
func (o ownership) admits(uid int) bool {
	switch {
	case uid == o.uid || o.uid == rootUID:
		return true
	case uid == rootUID:
		return false
	default:
		return !o.hasData || o.isVolume // the permissions decide
	}
}

// CheckOwner returns an error if this process would leave files in a data or backup directory that its owner cannot open.
// Refusing is safer than changing the owner afterwards, which a killed process would never do.
func CheckOwner(dir string) error {
	o, err := readOwnership(dir)
	if err != nil {
		return err
	}
	if o.admits(os.Geteuid()) || assignsOwner(dir, o.uid) {
		return nil
	}
	return fmt.Errorf("%s belongs to user %s, who could not open the files that user %s would create; %s",
		dir, userName(o.uid), userName(os.Geteuid()), o.advice())
}

// assignsOwner reports whether new files in dir belong to uid, whoever creates them. NFS with root_squash, SMB and the
// shared directories of virtual machines behave like that.
func assignsOwner(dir string, uid int) bool {
	f, err := os.CreateTemp(dir, ".owner-")
	if err != nil {
		return false
	}
	info, err := f.Stat()
	if errors.Join(err, f.Close(), os.Remove(f.Name())) != nil {
		return false
	}
	owner, _ := ownerOf(info)
	return owner == uid
}

// explainDenial adds the owner of a data directory to a permission error. It returns other errors unchanged.
func explainDenial(dir string, denial error) error {
	o, err := readOwnership(dir)
	if err != nil || o.uid == os.Geteuid() || !errors.Is(denial, fs.ErrPermission) {
		return denial
	}
	return fmt.Errorf("%w: %s belongs to user %s; %s", denial, dir, userName(o.uid), o.advice())
}

// advice tells the user how to run a command as the owner.
func (o ownership) advice() string {
	prefix := fmt.Sprintf("setpriv --reuid %d --regid %d --clear-groups", o.uid, o.gid) // sudo rejects users without an account
	if account, err := user.LookupId(strconv.Itoa(o.uid)); err == nil {
		prefix = "sudo -u " + account.Username
	}
	return fmt.Sprintf("run the command as the owner (%s cohort ...), or change the owner with chown -R", prefix)
}

// userName returns the name of a user, or the ID if the user has no account.
func userName(uid int) string {
	id := strconv.Itoa(uid)
	if account, err := user.LookupId(id); err == nil {
		return account.Username
	}
	return id
}
