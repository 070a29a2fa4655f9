package client

import (
	"context"
	"io"
	"net/url"

	"cohort/coordinator/wire"
)

// Table is the download of a table. The caller closes it. The cluster records the download, and lists it in erasure
// certificates.
type Table struct {
	io.ReadCloser
	Dataset string // the ID of the dataset that the rows come from
}

// ExportAnswers downloads the answers of a dataset, or those of a job with its split. format is "parquet" or "csv". groups
// adds the students' groups.
func (c *Client) ExportAnswers(ctx context.Context, jobOrDataset, format string, groups bool) (Table, error) {
	query := url.Values{"format": {format}}
	if groups {
		query.Set("groups", "true")
	}
	return c.downloadTable(ctx, "/v1/datasets/"+escapePath(jobOrDataset)+"/answers?"+query.Encode())
}

// ExportFeatures downloads a table of a feature set. set is the ID of the set, or the name of a pipeline.
func (c *Client) ExportFeatures(ctx context.Context, set, table, format string) (Table, error) {
	return c.downloadTable(ctx, "/v1/features/"+escapePath(set)+"/tables/"+escapePath(table)+"?format="+url.QueryEscape(format))
}

func (c *Client) downloadTable(ctx context.Context, path string) (Table, error) {
	body, header, err := c.openDownload(ctx, path)
	if err != nil {
		return Table{}, err
	}
	return Table{ReadCloser: body, Dataset: header.Get(wire.HeaderDataset)}, nil
}
