package upload

import (
	"fmt"
	"strings"

	"cohort/cli/humanize"
	"cohort/cli/session"
	"cohort/dataplane/storage/dirzip"
)

// namedLinks is the maximum number of links that a warning names.
const namedLinks = 3

// warnOfOutsideLinks names the links that add files from elsewhere to a directory input. Such a link may lead to a raw log or to
// passwords, which its author does not expect to leave the machine.
func warnOfOutsideLinks(p *session.Session, dir string) error {
	links, err := dirzip.OutsideLinks(dir, includeInInput)
	if err != nil {
		return fmt.Errorf("list the links in %s: %w", dir, err)
	}
	if len(links) == 0 {
		return nil
	}
	var named []string
	for _, link := range links[:min(len(links), namedLinks)] {
		named = append(named, humanize.OneLine(link.Name+" -> "+link.Target))
	}
	if len(links) > namedLinks {
		named = append(named, "...")
	}
	p.Inform("warning: the upload of %s follows %s out of the directory: %s",
		dir, humanize.Plural(len(links), "link"), strings.Join(named, ", "))
	return nil
}
