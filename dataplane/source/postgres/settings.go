package postgres

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"cohort/dataplane"
)

// pgSetting is a setting of the server and its value.
type pgSetting struct{ name, value string }

const pgApplicationName = "application_name" // every pooler accepts this setting

// dial opens a connection. Poolers such as pgbouncer reject most settings in a URL. In that case dial connects without
// the settings, and returns them so that the caller can apply them in the transaction.
func (p *Source) dial(ctx context.Context) (conn *pgconn.PgConn, later []pgSetting, err error) {
	conn, err = pgconn.ConnectConfig(ctx, p.config)
	if err == nil {
		return conn, nil, nil
	}
	if !p.refusesSettings(err) {
		return nil, nil, p.connectError(ctx, err)
	}
	if later, err = p.urlSettings(); err != nil {
		return nil, nil, err
	}
	config := p.config.Copy()
	config.RuntimeParams = map[string]string{pgApplicationName: p.config.RuntimeParams[pgApplicationName]}
	if conn, err = pgconn.ConnectConfig(ctx, config); err != nil {
		return nil, nil, p.connectError(ctx, err)
	}
	return conn, later, nil
}

// refusesSettings reports whether a connection may have failed because of the URL's settings. pgbouncer reports a
// protocol violation (class 08), and other poolers report an unsupported feature (0A).
func (p *Source) refusesSettings(err error) bool {
	var server *pgconn.PgError
	return len(p.config.RuntimeParams) > 1 && errors.As(err, &server) && slices.Contains([]string{"08", "0A"}, pgClass(server))
}

// urlSettings returns the settings in the URL, starting with those in its "options" parameter.
func (p *Source) urlSettings() ([]pgSetting, error) {
	params := maps.Clone(p.config.RuntimeParams)
	all, ok := parsePgOptions(params["options"])
	if !ok {
		return nil, &dataplane.InputError{File: p.urlName(), Text: "a connection pooler rejects the URL parameter options: write it as -c NAME=VALUE, or remove it"}
	}
	delete(params, "options")
	delete(params, pgApplicationName)
	for _, name := range slices.Sorted(maps.Keys(params)) {
		all = append(all, pgSetting{name, params[name]})
	}
	return all, nil
}

// parsePgOptions parses server command-line options of the forms "-c name=value", "-cname=value" and "--name=value". ok
// is false if there is any other option.
func parsePgOptions(text string) (all []pgSetting, ok bool) {
	words := splitPgOptions(text)
	for k := 0; k < len(words); k++ {
		word := words[k]
		switch {
		case word == "-c" && k+1 < len(words):
			k++
			word = words[k]
		case strings.HasPrefix(word, "--"), strings.HasPrefix(word, "-c"):
			word = word[2:]
		default:
			return nil, false
		}
		name, value, found := strings.Cut(word, "=")
		if !found || name == "" {
			return nil, false
		}
		all = append(all, pgSetting{strings.ReplaceAll(name, "-", "_"), value})
	}
	return all, true
}

// splitPgOptions splits text at whitespace. A backslash escapes the next character.
func splitPgOptions(text string) (words []string) {
	var word strings.Builder
	inWord := false
	escaped := false
	for _, c := range text {
		switch {
		case !escaped && c == '\\':
			escaped = true
			inWord = true
			continue
		case !escaped && strings.ContainsRune(" \t\n\r\v\f", c):
			if inWord {
				words = append(words, word.String())
			}
			word.Reset()
			inWord = false
			continue
		}
		word.WriteRune(c)
		inWord = true
		escaped = false
	}
	if inWord {
		words = append(words, word.String())
	}
	return words
}

// applySettings applies the URL's settings to the transaction.
func (s *pgSession) applySettings(ctx context.Context, settings []pgSetting) error {
	for _, set := range settings {
		values := [][]byte{[]byte(set.name), []byte(set.value)}
		_, err := s.conn.ExecParams(ctx, "SELECT set_config($1, $2, true)", values, nil, nil, nil).Close()
		var server *pgconn.PgError
		switch {
		case errors.As(err, &server) && slices.Contains([]string{"42", "22", "55"}, pgClass(server)):
			return &dataplane.InputError{File: s.p.urlName(), Text: fmt.Sprintf("a connection pooler rejects the parameter %s, and the server does not allow setting it after "+
				"connecting (SQLSTATE %s): remove the parameter", set.name, server.Code)}
		case err != nil:
			return s.p.queryError(ctx, err)
		}
	}
	return nil
}
