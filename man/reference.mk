# `make reference` rewrites docs/reference/ from man/*.in and the tables of the
# code, and the alerts of the conditions. The pages are committed, so that they can be read without a build;
# tests/system/http/reference_test.py fails if they are out of date.

.PHONY: reference
reference: $(BUILD)/pages
	@for page in $(basename $(notdir $(wildcard man/*.in))); do \
	    $(BUILD)/pages markdown <man/$$page.in >$(BUILD)/$$page.md && \
	    mv $(BUILD)/$$page.md docs/reference/ || exit 1; \
	done
	@$(BUILD)/pages openapi <man/http.in >$(BUILD)/openapi.json && \
	    mv $(BUILD)/openapi.json docs/reference/
	@$(BUILD)/pages alerts <conf/prometheus/alerts.yml >$(BUILD)/alerts.yml && \
	    mv $(BUILD)/alerts.yml conf/prometheus/
