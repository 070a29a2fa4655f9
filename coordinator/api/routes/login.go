package routes

import (
	"errors"
	"net/http"
	"time"

	"cohort/coordinator/api/service"
	"cohort/coordinator/auth/access"
	"cohort/coordinator/auth/oidc"
	"cohort/coordinator/wire"
)

// serveLogin serves the logins of people.
func (a *api) serveLogin() {
	a.handle("GET /v1/login", func(w http.ResponseWriter, r *http.Request) error {
		if a.Login == nil {
			return noLogin()
		}
		info := a.Login.Info()
		info.Page = a.Login.PageURL(r.Context())
		return writeAnswer(w, 0, info)
	})
	a.handle("POST /v1/login/code", a.exchangeCode)
	a.handle("POST /v1/login/device", a.startDevice)
	a.handle("POST /v1/login/device/token", a.askDevice)
	a.handleOnLeader("POST /v1/login", a.logIn)
}

func noLogin() error {
	return &wire.Error{Code: wire.CodeNotFound, Message: "this cluster has no login provider: log in with a token (--token-file)"}
}

func (a *api) exchangeCode(w http.ResponseWriter, r *http.Request) error {
	if a.Login == nil {
		return noLogin()
	}
	q, err := service.ReadJSON[wire.LoginCode](r)
	if err != nil {
		return err
	}
	token, err := a.Login.Exchange(r.Context(), oidc.Code(q))
	if err != nil {
		return loginError(err)
	}
	return writeAnswer(w, 0, wire.LoginCodeReply{IDToken: token})
}

func (a *api) startDevice(w http.ResponseWriter, r *http.Request) error {
	if a.Login == nil {
		return noLogin()
	}
	d, err := a.Login.StartDevice(r.Context())
	if err != nil {
		return loginError(err)
	}
	reply := wire.LoginDevice{DeviceCode: d.DeviceCode, UserCode: d.UserCode, VerificationURI: d.VerificationURI, Interval: d.Interval}
	if !d.Expiry.IsZero() {
		reply.ExpiresIn = int64(time.Until(d.Expiry).Seconds())
	}
	return writeAnswer(w, 0, reply)
}

func (a *api) askDevice(w http.ResponseWriter, r *http.Request) error {
	if a.Login == nil {
		return noLogin()
	}
	q, err := service.ReadJSON[wire.LoginDeviceCode](r)
	if err != nil {
		return err
	}
	token, wait, err := a.Login.DeviceToken(r.Context(), q.DeviceCode)
	if err != nil {
		return loginError(err)
	}
	return writeAnswer(w, 0, wire.LoginDeviceReply{IDToken: token, Wait: wait})
}

// logIn makes a token for whoever has an ID token.
func (a *api) logIn(w http.ResponseWriter, r *http.Request) error {
	if a.Login == nil {
		return noLogin()
	}
	q, err := service.ReadJSON[wire.LoginRequest](r)
	if err != nil {
		return err
	}
	person, err := a.Login.Verify(r.Context(), q.IDToken, q.Nonce)
	if err != nil {
		return loginError(err)
	}
	t := wire.Token{
		ID: access.TokenID(q.Hash), Name: person.Name, Role: person.Role, Hash: q.Hash, By: "login",
		Created: time.Now().UnixMilli(), Expires: person.Until.UnixMilli(),
	}
	r = r.WithContext(access.With(r.Context(), access.Identity{Name: person.Name, Role: person.Role, From: access.Of(r.Context()).From, Proven: true}))
	if _, err := a.propose(r, wire.CmdPutToken, wire.PutToken{Token: t}); err != nil {
		return err
	}
	return writeAnswer(w, 0, wire.LoginReply{WhoAmI: wire.WhoAmI{Name: t.Name, Role: t.Role}, Expires: t.Expires})
}

// loginError returns the API's error for one of package oidc.
func loginError(err error) error {
	code := wire.CodeUnauthenticated
	switch {
	case errors.Is(err, oidc.ErrUnavailable):
		code = wire.CodeInternal // not CodeNoLeader: another coordinator can't reach the provider either
	case errors.Is(err, oidc.ErrNoRole):
		code = wire.CodeDenied
	}
	return &wire.Error{Code: code, Message: err.Error()}
}
