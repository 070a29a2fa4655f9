package gateway

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"cohort/coordinator/jobfile"
	"cohort/coordinator/service"
	"cohort/coordinator/serving/frame"
	"cohort/coordinator/serving/scoring"
	"cohort/coordinator/wire"
)

const tablePath = "/v1/tables/invocations"

// scoreTable handles POST /v1/tables/invocations. Like proxy, it writes errors itself, and always returns nil.
func (g *Gateway) scoreTable(w http.ResponseWriter, r *http.Request) error {
	body, ok := readScoringBody(w, r)
	if !ok {
		return nil
	}
	status, body, err := g.predictTable(w, r, body)
	if err != nil {
		g.writeScoringError(w, err)
		return nil
	}
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_, _ = w.Write(body) // fails only if the client has disconnected
	return nil
}

// predictTable converts a table to sequences, and returns the response of a replica together with the students.
func (g *Gateway) predictTable(w http.ResponseWriter, r *http.Request, body []byte) (status int, response []byte, err error) {
	q, err := decodeTableRequest(body)
	if err != nil {
		return 0, nil, invalidRequest("the body is invalid: %v", err)
	}
	table, err := frame.Convert(r.Context(), q)
	if err != nil {
		return 0, nil, invalidRequest("%v", err)
	}
	service.NoteStudents(r.Context(), table.Students...)

	reply := wire.TableReply{Predictions: []json.RawMessage{}}
	if len(table.Students) > 0 {
		scored, err := g.forward(w, asInvocation(r), table.Body)
		if err != nil {
			return 0, nil, err
		}
		w.Header().Del("Content-Length")
		if scored.status != http.StatusOK {
			return scored.status, scored.body, nil
		}
		if err := json.Unmarshal(scored.body, &reply); err != nil {
			return 0, nil, fmt.Errorf("decode the replica's response: %w", err)
		}
	}
	reply.Students = table.Students
	reply.Warnings = slices.Concat(table.Warnings, reply.Warnings)
	response, err = json.Marshal(reply)
	return http.StatusOK, response, err
}

// decodeTableRequest checks the size of each field before it decodes the field, because decoded values can take fifty times the
// memory of their text. Only a replica decodes the parameters.
func decodeTableRequest(body []byte) (wire.TableRequest, error) {
	var raw struct {
		wire.TableRequest

		Columns json.RawMessage `json:"columns"`
	}
	if err := decodeKnownFields(body, &raw); err != nil {
		return wire.TableRequest{}, err
	}
	q := raw.TableRequest
	if len(raw.Columns)+len(q.MultiSkill) > jobfile.MaxSpecBytes {
		return q, fmt.Errorf("columns and multi_skill are longer than %d MiB: send the table itself in csv", jobfile.MaxSpecBytes>>20)
	}
	if string(q.Params) == "null" {
		q.Params = nil
	}
	if q.Params != nil {
		if _, err := scoring.Inspect("application/json", slices.Concat([]byte(`{"params":`), q.Params, []byte("}"))); err != nil {
			return q, err
		}
	}
	if raw.Columns != nil {
		if err := decodeKnownFields(raw.Columns, &q.Columns); err != nil {
			return q, fmt.Errorf("columns: %w", err)
		}
	}
	return q, nil
}

func decodeKnownFields(text []byte, into any) error {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber() // a job file's 1.0 is not the word 1
	decoder.DisallowUnknownFields()
	return decoder.Decode(into)
}

// asInvocation returns a request to /invocations for the same model, whose body is JSON.
func asInvocation(r *http.Request) *http.Request {
	r = r.Clone(r.Context())
	r.URL = &url.URL{Path: "/invocations", RawQuery: r.URL.RawQuery}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Del("Content-Length")
	return r
}
