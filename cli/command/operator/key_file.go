package operator

import (
	"fmt"

	"github.com/urfave/cli/v2"

	"cohort/dataplane/atrest"
)

// secretFile returns the at-rest setting that refers to the file in --key-file, or the zero value if the flag is not
// set.
func secretFile(c *cli.Context) atrest.Setting {
	path := c.String("key-file")
	if path == "" {
		return atrest.Setting{}
	}
	return atrest.Setting{Key: "file:" + path}
}

func snapshotKeyFlag() cli.Flag {
	return &cli.StringFlag{Name: "key-file", Usage: "`FILE` with the snapshot encryption key (default: snapshots are not encrypted)"}
}

// fileKeys reads the keys in --key-file. It returns nil if the flag is not set.
func fileKeys(c *cli.Context) (atrest.Keys, error) {
	secret := secretFile(c)
	if secret.Key == "" {
		return nil, nil
	}
	keys, err := atrest.ReadKeys(secret.Key, "command")
	if err != nil {
		return nil, fmt.Errorf("--key-file: %w", err)
	}
	return keys, nil
}
