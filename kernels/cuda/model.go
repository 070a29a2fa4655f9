package cuda

import (
	"errors"

	"cohort/kernels"
)

var (
	errShape      = errors.New("cuda: the parameters or gradient sums do not match the model's shape")
	errNotLoaded  = errors.New("cuda: Load must be called first")
	errNotSettled = errors.New("cuda: Settle must be called before other parameters are loaded")
)

// Model holds a model's parameters, Adam moments and mean gradient on a device, each in the order of Params.Data. They
// stay there between steps, so the caller's copies are up to date only after Settle.
type Model struct {
	Params, Grad Buffer

	queue       *Queue
	shape       kernels.Shape
	n           int // number of parameters
	m, v, norms Buffer
	norm        normState
	host        *kernels.Params // the caller's parameters from the last Load or BeginUpdate
	deviceNewer bool            // the device's parameters are newer than host
}

// NewModel returns a model of shape s that has no parameters yet.
func NewModel(s kernels.Shape, q *Queue) *Model { return &Model{queue: q, shape: s, n: s.ParamCount()} }

// Len returns the number of parameters.
func (d *Model) Len() int { return d.n }

// Load sets the parameters for the following steps. p must not change until the next Load. If an update has left newer
// values of p on the device, Load keeps them. To load different parameters after an update, call Settle first.
func (d *Model) Load(p *kernels.Params) error {
	if p.Shape != d.shape || len(p.Data) != d.n {
		return errShape
	}
	if d.deviceNewer {
		if &p.Data[0] != &d.host.Data[0] {
			return errNotSettled
		}
		return nil
	}
	d.host = p
	Write(d.queue, d.queue.Reserve(&d.Params, len(p.Data), 4), p.Data)
	return d.queue.TakeError()
}

// CheckLoaded returns an error if the model has no parameters.
func (d *Model) CheckLoaded() error {
	if d.host == nil {
		return errNotLoaded
	}
	return nil
}

// BeginUpdate uploads the parameters theta and their moments m and v, unless the device already has newer copies. The
// device's copies then count as newer until Settle. It returns the arguments for an Adam update of all entries.
func (d *Model) BeginUpdate(theta, m, v []float32, a kernels.AdamStep) (AdamArgs, error) {
	q := d.queue
	n := d.n
	if len(theta) != n || len(m) != n || len(v) != n {
		return AdamArgs{}, errShape
	}
	d.norm = normState{expected: d.norm.requested}
	if !d.deviceNewer {
		Write(q, q.Reserve(&d.Params, n, 4), theta)
		Write(q, q.Reserve(&d.m, n, 4), m)
		Write(q, q.Reserve(&d.v, n, 4), v)
		if err := q.TakeError(); err != nil {
			return AdamArgs{}, err
		}
		d.host = &kernels.Params{Shape: d.shape, Data: theta}
		d.deviceNewer = true
	}
	args := AdamArgs{
		theta: d.Params.at, m: d.m.at, v: d.v.at, grad: d.Grad.at, n: int64(n),
		beta1: a.Beta1, rest1: 1 - a.Beta1, beta2: a.Beta2, rest2: 1 - a.Beta2,
		minusRate: -a.Rate, root: a.Root, epsilon: a.Epsilon, minusDecay: -a.Decay,
	}
	if a.Shrink != 0 {
		args.clip = 1
		args.shrink = a.Shrink
	}
	return args, nil
}

// Part returns the arguments for updating n rows of the tensor at offset first in Params.Data. The argument rows points
// to a list of row ids on the device; if it is 0, the first n rows are updated.
func (a AdamArgs) Part(first int, rows Pointer, n, width int) AdamArgs {
	at := Pointer(4 * first)
	a.theta += at
	a.m += at
	a.v += at
	a.grad += at
	a.rows = rows
	a.n = int64(n * width)
	a.width = int32(width)
	return a
}

// Settle copies the parameters and moments into theta, m and v if the device's copies are newer.
func (d *Model) Settle(theta, m, v []float32) error {
	if len(theta) != d.n || len(m) != d.n || len(v) != d.n {
		return errShape
	}
	if !d.deviceNewer {
		return nil
	}
	Read(d.queue, theta, d.Params.at)
	Read(d.queue, m, d.m.at)
	Read(d.queue, v, d.v.at)
	d.deviceNewer = false
	return d.queue.TakeError()
}
