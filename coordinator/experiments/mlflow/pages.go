package mlflow

import (
	"cmp"
	"strconv"

	"cohort/coordinator/experiments/mlflow/search"
	"cohort/coordinator/service"
)

const (
	defaultPageSize = 1000
	maxPageSize     = 200_000

	// These limits bound the time and memory that a search spends per record.
	maxOrders      = 20
	maxFilterBytes = 64 << 10
)

// parseViewType converts MLflow's view type, such as ACTIVE_ONLY, to a filter on a record's deletion time.
func parseViewType(name string) (inView func(deleted int64) bool, err error) {
	switch name {
	case "", "ACTIVE_ONLY":
		return func(deleted int64) bool { return deleted == 0 }, nil
	case "DELETED_ONLY":
		return func(deleted int64) bool { return deleted != 0 }, nil
	case "ALL":
		return func(int64) bool { return true }, nil
	}
	return nil, service.Invalid("the view type %.40q is unknown; known: ACTIVE_ONLY, DELETED_ONLY, ALL", name)
}

// searchPage filters and sorts all, and returns the requested page and the next page's token. Records that compare
// equal keep their order.
func searchPage[R search.Record](q *request, schema search.Schema, all []R) (page []R, next string, err error) {
	if len(q.OrderBy) > maxOrders || len(q.Filter) > maxFilterBytes {
		return nil, "", service.Invalid("a search may have at most %d clauses in order_by and %d bytes in filter", maxOrders, maxFilterBytes)
	}
	filter, badFilter := schema.ParseFilter(q.Filter)
	order, badOrder := schema.ParseOrder(q.OrderBy...)
	first, size, badPage := parsePage(q, defaultPageSize)
	if err := cmp.Or(badFilter, badOrder, badPage); err != nil {
		return nil, "", service.Invalid("%s", service.APIError(err).Message)
	}
	page, next = cutPage(search.Select(all, filter, order, min(first, len(all))+size+1), first, size)
	return page, next, nil
}

// parsePage returns the offset and size of the requested page. A page token is the page's offset.
func parsePage(q *request, defaultSize int) (first, size int, err error) {
	size = defaultSize
	if q.MaxResults != "" {
		if size, err = strconv.Atoi(string(q.MaxResults)); err != nil || size < 1 || size > maxPageSize {
			return 0, 0, service.Invalid("Invalid value %.40s for parameter 'max_results' supplied: it must be between 1 and %d", q.MaxResults, maxPageSize)
		}
	}
	if first, err = strconv.Atoi(cmp.Or(q.PageToken, "0")); err != nil || first < 0 {
		return 0, 0, service.Invalid("page_token %.40q is invalid: pass the next_page_token of the previous response", q.PageToken)
	}
	return first, size, nil
}

// cutPage returns a page of all, and the next page's token if more items follow.
func cutPage[T any](all []T, first, size int) (page []T, next string) {
	all = all[min(first, len(all)):]
	if len(all) > size {
		next = strconv.Itoa(first + size)
	}
	return all[:min(size, len(all))], next
}

// listReply builds a response with a page of items under the key name, and the next page's token if there is one.
func listReply[T any](name string, page []T, next string) map[string]any {
	reply := map[string]any{name: append([]T{}, page...)}
	if next != "" {
		reply["next_page_token"] = next
	}
	return reply
}

func mapEach[From, To any](all []From, f func(From) To) []To {
	mapped := make([]To, len(all))
	for k, each := range all {
		mapped[k] = f(each)
	}
	return mapped
}
