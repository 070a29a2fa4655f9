package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/coordinator/client"
	"cohort/coordinator/wire"
)

func (p *program) modelCommand() *cli.Command {
	return &cli.Command{
		Name: "model", Usage: "manage model versions in the model registry", HideHelp: true,
		Subcommands: []*cli.Command{
			p.modelListCommand(), p.modelShowCommand(), p.modelHistoryCommand(), p.modelItemsCommand(), p.modelResolveCommand(),
			p.modelLiveCommand(), p.modelDiffCommand(),
			p.modelPromoteCommand(), p.modelRollbackCommand(), p.modelVerifyCommand(), p.modelReproduceCommand(), p.modelExportCommand(),
			p.modelScoreCommand(), p.modelNoteCommand(), p.modelAliasCommand(), p.modelDeleteCommand(),
		},
	}
}

const refHelp = `MODEL is NAME@VERSION or NAME. VERSION is a number, an alias, "production", "staging" or
"latest". NAME alone selects the production version, or the latest version if none is in
production. Versions that an MLflow client registered are called external. If the model also has
versions from a pipeline, the selectors "production", "staging" and "latest" ignore the external
versions.`

// splitRef splits NAME@VERSION. The version is optional.
func splitRef(ref string) (name, version string, err error) {
	if strings.Count(ref, "@") > 1 {
		return "", "", usagef("%q is not a valid model reference: want NAME or NAME@VERSION", ref)
	}
	return splitAnyRef(ref)
}

// splitAnyRef is like splitRef, but also accepts the names of external models, which may contain "@". Such a name must
// be followed by @VERSION.
func splitAnyRef(ref string) (name, version string, err error) {
	name = ref
	at := strings.LastIndex(ref, "@")
	if at >= 0 {
		name = ref[:at]
		version = ref[at+1:]
	}
	if name == "" || (at >= 0 && version == "") {
		return "", "", usagef("%q is not a valid model reference: want NAME or NAME@VERSION", ref)
	}
	return name, version, nil
}

// lookUp returns the model version that ref names, as NAME@VERSION or NAME. For a plain NAME, it tries the given
// selectors, such as "production", in order, and returns the first version that exists.
func lookUp(ctx context.Context, api *client.Client, ref string, otherwise ...string) (v wire.VersionView, err error) {
	name, version, err := splitAnyRef(ref)
	if err != nil {
		return v, err
	}
	if version != "" {
		otherwise = []string{version}
	}
	for _, o := range otherwise {
		v, err = api.Version(ctx, name, o)
		if reply, ok := errors.AsType[*wire.Error](err); !ok || reply.Code != wire.CodeNotFound {
			return v, err
		}
	}
	if strings.Contains(name, "@") { // report a malformed reference, because few model names contain "@"
		return v, usagef("%q does not name a version: want NAME or NAME@VERSION", ref)
	}
	return v, err
}

// version returns an API client and the model version that the command's first argument names. The selectors are passed
// to lookUp.
func (p *program) version(c *cli.Context, otherwise ...string) (*client.Client, wire.VersionView, error) {
	api, err := p.client(c)
	if err != nil {
		return nil, wire.VersionView{}, err
	}
	v, err := lookUp(c.Context, api, c.Args().First(), otherwise...)
	return api, v, err
}

// currentVersions returns the selectors that are tried, in order, for a NAME without a version.
func currentVersions() []string { return []string{string(wire.Production), wire.Latest} }

func refOf(v *wire.ModelVersion) string { return fmt.Sprintf("%s@%d", v.Model, v.Version) }

func versionOrDash(n int) string {
	if n == 0 {
		return "-"
	}
	return fmt.Sprint(n)
}

// readBlob reads an entire blob. If the read is cut short or the content does not match the hash, the error says that
// the blob was altered or truncated.
func readBlob(ctx context.Context, api *client.Client, what, hash string) ([]byte, error) {
	b, err := api.Blobs().Get(ctx, hash)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", what, hash, err)
	}
	defer b.Close() //nolint:errcheck // read only
	text, err := io.ReadAll(b)
	if err != nil && ctx.Err() == nil {
		return nil, fmt.Errorf("%s %s was altered or truncated: %w", what, hash, err)
	}
	return text, err
}

// modelChanged prints the outcome of a command as JSON, or else prints the formatted message.
func (p *program) modelChanged(out wire.Outcome, format string, args ...any) error {
	if p.format == "json" {
		return p.printJSON(out)
	}
	if !p.quiet {
		p.printf(format+"\n", args...)
	}
	return nil
}

func modelCheckFlag() cli.Flag {
	return &cli.UintFlag{Name: "check-index", Usage: "fail unless the model's modify_index is still `N`"}
}
