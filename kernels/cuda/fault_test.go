package cuda

import (
	"errors"
	"fmt"
	"testing"
)

func TestDriverErrors_MarkGPULostOnlyForFatalCodes(t *testing.T) {
	t.Parallel()
	for code, lost := range map[int]bool{
		2: false, 46: false, 201: false, 226: true, 700: true, 701: false, 716: true, 717: true, 718: true, 719: true, 720: false,
		721: true, 810: true, 911: true,
	} {
		err := fmt.Errorf("kernel forward: %w", result(code))
		if marked := explainResult(err); errors.Is(marked, ErrLost) != lost || !errors.Is(marked, err) {
			t.Errorf("result %d: %v", code, marked)
		}
	}
	if err := explainResult(nil); err != nil {
		t.Errorf("no fault: %v", err)
	}
	other := errors.New("no result of the driver")
	if err := explainResult(other); errors.Is(err, ErrLost) {
		t.Errorf("%v", err)
	}
}
