package dirzip

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Link is a symbolic link below a directory.
type Link struct {
	Name   string // relative path, with slashes
	Target string // absolute path, without links
}

// OutsideLinks returns the links through which List reaches files and directories outside dir, in lexical order. It does not search
// their targets for further links.
func OutsideLinks(dir string, filter Filter) (links []Link, err error) {
	top, err := realPath(dir)
	if err != nil {
		return nil, err
	}
	_, err = List(top, func(name string, problem error) (bool, error) {
		if include, err := filter(name, problem); !include || problem != nil {
			return false, err
		}
		file := filepath.Join(top, name)
		if !isFollowedLink(file) || LeadsInto(top, file) {
			return true, nil
		}
		target, err := filepath.EvalSymlinks(file)
		links = append(links, Link{Name: name, Target: target})
		return false, err
	})
	return links, err
}

// LeadsInto reports whether a file lies below a directory once its links are followed. Unlike os.Root, it accepts absolute links.
// The path of dir must not contain links.
func LeadsInto(dir, file string) bool {
	target, err := filepath.EvalSymlinks(file)
	return err == nil && strings.HasPrefix(target, dir+string(filepath.Separator))
}

// isFollowedLink reports whether a file is a link to a regular file or a directory.
func isFollowedLink(file string) bool {
	link, err := os.Lstat(file)
	if err != nil || link.Mode().Type() != fs.ModeSymlink {
		return false
	}
	target, err := os.Stat(file)
	return err == nil && (target.IsDir() || target.Mode().IsRegular())
}

// realPath returns a file's absolute path, without links.
func realPath(file string) (string, error) {
	if filepath.IsAbs(file) {
		return filepath.EvalSymlinks(file)
	}
	wd, err := os.Getwd()
	if err != nil {
		return "", err
	}
	// filepath.Abs would remove a leading ".." together with the last element of wd, which may be a link.
	return filepath.EvalSymlinks(wd + string(filepath.Separator) + file)
}
