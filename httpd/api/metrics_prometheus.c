/* Metrics for Prometheus; see metrics_prometheus.h. */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "metrics_prometheus.h"
#include "common/base/decimal.h"
#include "common/base/xmalloc.h"

/* A metric with its name for Prometheus. */
struct line {
	struct slice name;
	const struct metric_shown *item; /* lent */
	double sum;
	uint64_t count;
};

/* Returns the character, or '_' if it is invalid at this place in a name. */
static uint8_t
name_byte(uint8_t c, bool is_first)
{
	bool is_letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') ||
			 c == '_' || c == ':';

	return (is_letter || (!is_first && c >= '0' && c <= '9') ? c : '_');
}

static struct slice
name_make(struct arena *arena, struct slice name)
{
	uint8_t *out = arena_alloc(arena, name.size);

	for (size_t i = 0; i < name.size; i++)
		out[i] = name_byte(name.data[i], i == 0);
	return (slice(out, name.size));
}

void
prometheus_put_value(struct buf *out, struct slice value)
{
	for (size_t i = 0; i < value.size; i++) {
		if (value.data[i] == '"' || value.data[i] == '\\')
			buf_put_u8(out, '\\');
		buf_put_u8(out, value.data[i]);
	}
}

static void
put_labels(struct buf *out, struct slice labels, const char *quantile)
{
	struct slice name, value;
	char before = '{';

	while (metric_label_next(&labels, &name, &value)) {
		buf_put_u8(out, (uint8_t)before);
		buf_put_slice(out, name);
		buf_put_text(out, "=\"");
		prometheus_put_value(out, value);
		buf_put_u8(out, '"');
		before = ',';
	}
	if (quantile != NULL) {
		buf_printf(out, "%cquantile=\"%s\"", before, quantile);
		before = ',';
	}
	if (before == ',')
		buf_put_u8(out, '}');
}

static void
put_line(struct buf *out, const struct line *line, const char *suffix,
    const char *quantile, double value)
{
	buf_put_slice(out, line->name);
	buf_put_text(out, suffix);
	put_labels(out, line->item->labels, quantile);
	buf_put_u8(out, ' ');
	decimal_put_g(out, value);
	buf_put_u8(out, '\n');
}

static void
put_metric(struct buf *out, const struct line *line, double now)
{
	static const char *const quantiles[] = { "0.5", "0.9", "0.99" };
	const struct metric_row *row = line->item->row;
	uint32_t now_ms = (uint32_t)(uint64_t)(now * 1000);

	if (row->kind != METRIC_SAMPLE) {
		put_line(out, line, "", NULL,
		    row->kind == METRIC_COUNTER ? line->sum
						: line->item->level);
		return;
	}
	for (size_t i = 0; i < COUNT_OF(quantiles); i++)
		put_line(out, line, "", quantiles[i],
		    metric_quantile(row, strtod(quantiles[i], NULL), now_ms));
	put_line(out, line, "_sum", NULL, line->sum);
	put_line(out, line, "_count", NULL, (double)line->count);
}

static const char *
help_of(const struct metric_row *row)
{
	static const struct {
		bool is_whole;
		uint8_t name_size;
		const char *name;
		const char *help;
	} rows[] = {
#define WHOLE(id, kind, name, labels, help) \
	{ true, sizeof(name) - 1, name, help },
#define FAMILY(kind, begin, rest, labels, help) \
	{ false, sizeof(begin) - 1, begin, help },
		METRICS(WHOLE) METRIC_FAMILIES(FAMILY)
#undef WHOLE
#undef FAMILY
	};
	struct slice name = slice(row->name, row->name_size);

	for (size_t i = 0; i < COUNT_OF(rows); i++) {
		struct slice known = slice(rows[i].name, rows[i].name_size);

		if (rows[i].is_whole ? slice_equal(name, known)
				     : slice_starts_with(name, known))
			return (rows[i].help);
	}
	return ("This metric comes from a daemon that runs another release, so "
		"it has no description.");
}

static void
put_head(struct buf *out, const struct line *line)
{
	static const char *const types[] = {
		[METRIC_GAUGE] = "gauge",
		[METRIC_LEVEL] = "gauge",
		[METRIC_COUNTER] = "counter",
		[METRIC_SAMPLE] = "summary",
	};

	buf_printf(out, "# HELP %.*s %s\n# TYPE %.*s %s\n",
	    SLICE_ARGS(line->name), help_of(line->item->row),
	    SLICE_ARGS(line->name), types[line->item->row->kind]);
}

static int
line_compare(const void *va, const void *vb)
{
	const struct line *a = va, *b = vb;
	int order = slice_compare(a->name, b->name);

	if (order == 0)
		order = slice_compare(a->item->labels, b->item->labels);
	return (order);
}

static bool
is_retained(const struct metric_row *row, double now, double retention)
{
	return (metric_is_level(row) || now - row->updated <= retention);
}

/* Add up the lines of one series, which Prometheus takes only once: the events
 * "a-b" and "a.b" have the same name here. Returns the new count. */
static size_t
lines_merge(struct line *lines, size_t count)
{
	size_t kept = 0;

	for (size_t i = 0; i < count; i++) {
		if (kept == 0 ||
		    line_compare(&lines[kept - 1], &lines[i]) != 0) {
			lines[kept++] = lines[i];
			continue;
		}
		lines[kept - 1].sum += lines[i].sum;
		lines[kept - 1].count += lines[i].count;
	}
	return (kept);
}

void
metrics_prometheus(const struct metrics_set *set, double now, double retention,
    struct buf *out)
{
	struct line *lines = xcalloc(set->count + 1, sizeof(*lines));
	struct arena arena = {};
	size_t count = 0;

	for (size_t i = 0; i < set->count; i++) {
		const struct metric_shown *item = &set->items[i];

		if (!is_retained(item->row, now, retention))
			continue;
		lines[count++] = (struct line){ name_make(&arena, item->name),
			item, item->row->sum, item->row->count };
	}
	qsort(lines, count, sizeof(*lines), line_compare);
	count = lines_merge(lines, count);
	for (size_t i = 0; i < count; i++) {
		if (i == 0 || !slice_equal(lines[i].name, lines[i - 1].name))
			put_head(out, &lines[i]);
		put_metric(out, &lines[i], now);
	}
	arena_deinit(&arena);
	free(lines);
}
