package client

import (
	"context"
	"fmt"
	"net/http"

	"cohort/coordinator/wire"
)

// Alerts lists the open incidents, oldest first, followed by the most recently resolved incidents. The ended parameter
// limits the number of resolved incidents.
func (c *Client) Alerts(ctx context.Context, ended int) (r []wire.AlertView, err error) {
	_, err = c.do(ctx, http.MethodGet, fmt.Sprintf("/v1/alerts?ended=%d", ended), nil, &r)
	return r, err
}

// Alert reads an incident.
func (c *Client) Alert(ctx context.Context, id string) (r wire.AlertView, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/alerts/"+escapePath(id), nil, &r)
	return r, err
}

// ReceiverErrors lists the last error of each failing alert receiver.
func (c *Client) ReceiverErrors(ctx context.Context) (r []wire.ReceiverError, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/alerts/receiver-errors", nil, &r)
	return r, err
}

// AlertConditions checks all alert conditions now.
func (c *Client) AlertConditions(ctx context.Context) (r []wire.AlertCondition, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/alert-conditions", nil, &r)
	return r, err
}

// TestReceivers sends a test message to every alert receiver.
func (c *Client) TestReceivers(ctx context.Context) (r []wire.ReceiverTest, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/alert-receivers/test", nil, &r)
	return r, err
}

// AckAlert acknowledges an incident in the caller's name.
func (c *Client) AckAlert(ctx context.Context, id string, q wire.AckRequest) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/alerts/"+escapePath(id)+"/ack", q, &r)
	return r, err
}

// Silences lists the silences, including expired silences.
func (c *Client) Silences(ctx context.Context) (r []wire.Silence, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/silences", nil, &r)
	return r, err
}

// Silence creates a silence, which suppresses notifications.
func (c *Client) Silence(ctx context.Context, q wire.SilenceRequest) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/silences", q, &r)
	return r, err
}

// EndSilence ends a silence early.
func (c *Client) EndSilence(ctx context.Context, id string) (r wire.SubmitReply, err error) {
	_, err = c.do(ctx, http.MethodPost, "/v1/silences/"+escapePath(id)+"/end", nil, &r)
	return r, err
}

// AlertSettings returns the cluster's alert settings. If the result's Text is empty, the alert settings in the
// coordinators' configuration files apply.
func (c *Client) AlertSettings(ctx context.Context) (r wire.AlertSettings, err error) {
	_, err = c.do(ctx, http.MethodGet, "/v1/alert-settings", nil, &r)
	return r, err
}

// PutAlertSettings replaces the cluster's alert settings.
func (c *Client) PutAlertSettings(ctx context.Context, q wire.PutAlertSettings) (r wire.Outcome, err error) {
	_, err = c.do(ctx, http.MethodPut, "/v1/alert-settings", q, &r)
	return r, err
}
