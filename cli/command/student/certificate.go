package student

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"

	"github.com/urfave/cli/v2"

	"cohort/cli/exitcode"
	"cohort/cli/session"
	"cohort/coordinator/wire"
	"cohort/dataplane/storage/durable"
)

// verifyWord is the argument that makes "student certificate" verify a certificate instead of issuing one.
const verifyWord = "verify"

func (p *program) studentCertificateCommand() *cli.Command {
	flags := session.ClientFlags(
		&cli.StringFlag{Name: "to", Usage: "write the certificate to `FILE` (default: stdout); with --file, the directory for all"},
		&cli.StringFlag{Name: "id", Usage: "for \"verify\": check that the certificate is for the student with this `ID`"},
		&cli.StringFlag{Name: "data", Usage: "for \"verify\": retrain on this machine from the answers in `FILE`, and compare the weights"},
		&cli.StringFlag{Name: "key", Usage: "for \"verify\": `FILE` with the cluster's public keys, as returned by GET /v1/keys (default: ask the cluster)"},
	)
	flags = append(ListFlags(), flags...)
	c := p.Command("certificate", "[ID|verify] [FILE]", "issue or verify a student's erasure certificate", flags, p.studentCertificate)
	c.Description = `"cohort student certificate ID" prints the signed certificate for an erased student. If the
erasure is not complete, the command reports what remains and exits with code 5.

"cohort student certificate --file IDS --to DIRECTORY" writes each available certificate to
student-ID.json. If an ID is long, or has capital letters or special characters, the name ends in a
hash; -o json lists the names. The exit code is 4 if an erasure was never requested, and otherwise 5
if a certificate is not available yet.

"cohort student certificate verify FILE" checks a certificate's signature. With --data, it also
retrains the production model from a file with the answers of all other students. Anyone who has
those answers and the mask key gets the same weights. Put any other files that the job file
refers to, such as folds, in the same directory as the --data file. Exit code 1 means that
verification failed.`
	return c
}

func (p *program) studentCertificate(c *cli.Context) error {
	if err := checkStudentSource(c); err != nil {
		return err
	}
	first := c.Args().Get(0)
	file := c.Args().Get(1)
	if first == verifyWord {
		if file == "" {
			return exitcode.Usagef("verify requires a certificate FILE")
		}
		return p.verifyCertificate(c, file)
	}
	if file != "" {
		return exitcode.Usagef("unexpected argument %q; to check a certificate, run \"cohort student certificate verify FILE\"", file)
	}
	for _, name := range []string{"id", "data", "key"} {
		if c.String(name) != "" {
			return exitcode.Usagef("--%s applies only to \"cohort student certificate verify FILE\"", name)
		}
	}
	if c.IsSet("file") {
		return p.writeCertificates(c)
	}
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	s, err := api.Erasure(c.Context, first)
	if err != nil {
		return err
	}
	return p.printCertificate(s, c.String("to"))
}

// printCertificate writes a certificate as indented JSON to the given file, or to stdout.
func (p *program) printCertificate(s wire.SignedErasure, to string) error {
	if to == "" || to == "-" {
		return encodeCertificate(p.Out, s)
	}
	if err := saveCertificate(s, to); err != nil {
		return err
	}
	p.Inform("the certificate is in %s", to)
	return nil
}

func saveCertificate(s wire.SignedErasure, path string) error {
	if err := durable.ReplaceShared(filepath.Dir(path), path, 0o644, func(w io.Writer) error { return encodeCertificate(w, s) }); err != nil {
		return fmt.Errorf("--to: %w", err)
	}
	return nil
}

func encodeCertificate(w io.Writer, s wire.SignedErasure) error {
	encoder := json.NewEncoder(w)
	encoder.SetIndent("", "  ")
	return encoder.Encode(s)
}

// certificateVerifyOutput is the JSON output of "student certificate verify".
type certificateVerifyOutput struct {
	wire.ErasureCertificate
	Key     string          `json:"key"` // ID of the signing key
	Trained []retrainResult `json:"trained,omitempty"`
}

func (p *program) verifyCertificate(c *cli.Context, path string) error {
	s, err := readCertificate(path)
	if err != nil {
		return err
	}
	public, err := p.publicKey(c, s.Key)
	if err != nil {
		return err
	}
	checked := certificateVerifyOutput{Key: s.Key}
	if checked.ErasureCertificate, err = s.Open(public); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	if id := c.String("id"); id != "" && !checked.IsOf(id) {
		return fmt.Errorf("%s is not a certificate for the student given with --id; if the id includes a site, pass \"SITE / NAME\"", path)
	}
	differs := error(nil)
	if data := c.String("data"); data != "" {
		if checked.Trained, differs, err = p.trainCertified(c.Context, checked.ErasureCertificate, data); err != nil {
			return err
		}
	}
	if p.Format == "json" {
		return errors.Join(p.PrintJSON(checked), differs)
	}
	if !p.Quiet {
		p.Printf("The certificate is signed by key %s.\n%s\n", s.Key, checked.Statement)
		for _, t := range checked.Trained {
			p.Printf("%s@%d: %s\n", t.Model, t.Version, t.Text)
		}
	}
	return differs
}

// maxCertificateBytes is the maximum size of a certificate file, in bytes.
const maxCertificateBytes = 64 << 20

func readCertificate(path string) (s wire.SignedErasure, err error) {
	text, err := readBounded(path, maxCertificateBytes)
	if err != nil {
		return s, err
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if err := d.Decode(&s); err != nil {
		return s, fmt.Errorf("%s is not a certificate: %w", path, err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) || len(s.Certificate) == 0 {
		return s, fmt.Errorf("%s does not contain exactly one certificate", path)
	}
	return s, nil
}

// publicKey returns the cluster's public key with the given ID. It reads --key if that flag is set, and otherwise
// queries the cluster.
func (p *program) publicKey(c *cli.Context, id string) ([]byte, error) {
	keys := []wire.SigningKey(nil)
	from := "the cluster"
	if path := c.String("key"); path != "" {
		text, err := readBounded(path, maxCertificateBytes)
		if err != nil {
			return nil, fmt.Errorf("--key: %w", err)
		}
		if err := json.Unmarshal(text, &keys); err != nil {
			return nil, fmt.Errorf("--key: %s is not a list of keys in the format of GET /v1/keys: %w", path, err)
		}
		from = path
	} else if err := p.fetchKeys(c, &keys); err != nil {
		return nil, err
	}
	for _, k := range keys {
		if k.ID == id && wire.KeyID(k.Public) == id {
			return k.Public, nil
		}
	}
	return nil, fmt.Errorf("the certificate is signed by key %q, which %s does not know", id, from)
}

func (p *program) fetchKeys(c *cli.Context, keys *[]wire.SigningKey) error {
	api, err := p.Client(c)
	if err != nil {
		return err
	}
	*keys, err = api.Keys(c.Context)
	return err
}
