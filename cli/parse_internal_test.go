package cli

import (
	"testing"

	"github.com/urfave/cli/v2"
)

func TestCheckFlag_ConvertsDaysForEveryDurationFlag(t *testing.T) {
	t.Parallel()
	visitCommands((&program{}).commands(), func(command *cli.Command) {
		for _, f := range command.Flags {
			if _, ok := f.(*cli.DurationFlag); !ok {
				continue
			}
			c := call{path: []*cli.Command{command}}
			given := givenFlag{name: f.Names()[0], value: "2d", set: true}
			if err := c.checkFlag(&given); err != nil || given.value != "48h0m0s" {
				t.Errorf("%s --%s 2d: got %q and error %v, want 48h0m0s", command.Name, given.name, given.value, err)
			}
		}
	})
}
