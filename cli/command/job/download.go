package job

import (
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"cohort/cli/session"
	"cohort/coordinator/client"
	"cohort/coordinator/jobfile"
	"cohort/coordinator/stagekind"
	"cohort/coordinator/wire"
)

func (p *program) jobDownloadCommand() *cli.Command {
	to := &cli.StringFlag{Name: "to", Value: ".", Usage: "output `DIRECTORY`"}
	c := p.Command("download", "JOB STAGE [OUTPUT]...", "download the output files of a stage", session.ClientFlags(to), p.jobDownload)
	c.Description = jobHelp + `

Downloads the named outputs, or all of them, and replaces files of the same names. An output
directory is merged into an existing directory, whose other files remain. A command that failed or
timed out may have incomplete outputs. For a built-in stage, the download omits the outputs that
describe students. Use "cohort data export" or "cohort job predictions" for those, so that erasure
certificates list the export.`
	return c
}

// downloadedFile is an output that has been written to a local file or directory.
type downloadedFile struct {
	Name string `json:"name"`
	Path string `json:"path"`
	Hash string `json:"hash"`
}

func (p *program) jobDownload(c *cli.Context) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	j, err := api.JobStages(c.Context, c.Args().First(), "all")
	if err != nil {
		return err
	}
	stage, err := findStage(j, c.Args().Get(1))
	if err != nil {
		return err
	}
	names, err := selectOutputs(stage, c.Args().Slice()[2:])
	if err != nil {
		return err
	}
	if stage.Kind == stagekind.Exec && stage.Status != wire.Done {
		p.Inform("warning: stage %s did not succeed, so its outputs may be incomplete", stage.Name)
	}
	files := []downloadedFile{}
	var erased []string
	for _, name := range names {
		file := downloadedFile{Name: name, Path: filepath.Join(c.String("to"), filepath.FromSlash(name)), Hash: stage.Outputs[name]}
		if file.Hash == wire.ErasedFile {
			erased = append(erased, name)
			continue
		}
		if err := p.downloadOutput(c.Context, api, file); err != nil {
			return fmt.Errorf("download output %s: %w", name, err)
		}
		files = append(files, file)
	}
	if len(erased) > 0 {
		return notFoundf("an erasure has deleted %s, because stage %s had read an erased student's data: run the job again",
			strings.Join(erased, ", "), stage.Name)
	}
	if p.Format == "json" {
		return p.PrintJSON(files)
	}
	return nil
}

func (p *program) downloadOutput(ctx context.Context, api *client.Client, file downloadedFile) error {
	content, err := api.Blobs().Get(ctx, file.Hash)
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	isMerged, err := saveOutput(ctx, content, file.Path)
	switch {
	case err != nil:
		return err
	case isMerged:
		p.Inform("wrote into the existing directory %s; files of other names remain", file.Path)
	default:
		p.Inform("wrote %s", file.Path)
	}
	return nil
}

func findStage(j wire.JobView, name string) (wire.Stage, error) {
	var names []string
	for _, s := range j.Stages {
		if s.Name == name {
			return s.Stage, nil
		}
		if s.Of == "" {
			names = append(names, s.Name)
		}
	}
	return wire.Stage{}, notFoundf("job %s has no stage %q; it has %s", j.ID, name, strings.Join(names, ", "))
}

// selectOutputs returns the wanted outputs of a stage, or all that can be downloaded if wanted is empty.
func selectOutputs(s wire.Stage, wanted []string) ([]string, error) {
	offered := slices.DeleteFunc(slices.Sorted(maps.Keys(s.Outputs)), func(name string) bool { return !isDownloadable(s.Kind, name) })
	if len(offered) == 0 && s.Status != wire.Done {
		return nil, notFoundf("stage %s has no outputs, because its status is %s", s.Name, s.Status)
	}
	if len(offered) == 0 {
		return nil, notFoundf(`stage %s has no outputs to download; see "cohort job download --help"`, s.Name)
	}
	for _, name := range wanted {
		if !slices.Contains(offered, name) {
			return nil, notFoundf("stage %s has no output %q to download; it has %s", s.Name, name, strings.Join(offered, ", "))
		}
	}
	if len(wanted) > 0 {
		return wanted, nil
	}
	return offered, nil
}

// isDownloadable reports whether an output may be copied without a record for erasure certificates. A command's inputs
// already have such a record.
func isDownloadable(kind stagekind.Kind, name string) bool {
	impersonal := []stagekind.Content{stagekind.ContentGeneral, stagekind.ContentLearned, stagekind.ContentModel}
	return jobfile.LocalFile(name) && (kind == stagekind.Exec || slices.Contains(impersonal, stagekind.Of(kind).Outputs[name]))
}

func notFoundf(format string, args ...any) error {
	return &wire.Error{Code: wire.CodeNotFound, Message: fmt.Sprintf(format, args...)}
}
