{{/* Refuses an upgrade that would stop a ready server which the quorum needs.
Takes the top and the checksum of the new pods. See scaling.md.

A lookup that is forbidden fails the whole upgrade. So the pods are read only if
the StatefulSet, which Helm must read anyway, does not show that all is safe. */}}
{{- define "proconsul.checkUpgrade" -}}
{{- $top := first . -}}
{{- $checksum := last . -}}
{{- with lookup "apps/v1" "StatefulSet" $top.Release.Namespace (include "proconsul.fullname" $top) -}}
  {{- $before := int .spec.replicas -}}
  {{- $after := int $top.Values.server.replicas -}}
  {{- $quorum := add1 (div $after 2) -}}
  {{- $ready := int .status.readyReplicas -}}
  {{- $down := sub $before $ready -}}

  {{- /* `kubectl set image` leaves the checksum as it is, and the upgrade would undo it in every pod. */ -}}
  {{- $template := .spec.template -}}
  {{- if and (eq $checksum (dig "annotations" "checksum/pod" "" $template.metadata)) (ne (first $template.spec.containers).image $top.Values.global.image) -}}
    {{- $checksum = "edited" -}}
  {{- end -}}

  {{- /* Kubernetes replaces the pods from the last one down to this number. */ -}}
  {{- $lowest := dig "rollingUpdate" "partition" 0 .spec.updateStrategy | int -}}
  {{- if or (eq .spec.updateStrategy.type "OnDelete") (eq $checksum (dig "annotations" "checksum/pod" "" .spec.template.metadata)) -}}
    {{- $lowest = $after -}}
  {{- end -}}
  {{- $replaces := lt $lowest $after -}}
  {{- $removes := lt $after $before -}}

  {{- /* An earlier update that waits for its first pod may always be corrected. */ -}}
  {{- $repairs := and (eq $down 1) (eq (int .status.updatedReplicas) 1) (eq $lowest 0) -}}
  {{- $fewest := sub (sub $after $down) (ternary 1 0 $replaces) -}}
  {{- if and (or $replaces $removes) (gt $ready 0) (gt $down 0) (lt $fewest $quorum) (not $repairs) -}}
    {{- $plan := dict "top" $top "checksum" $checksum "before" $before "after" $after "quorum" $quorum "lowest" $lowest -}}
    {{- with include "Servers are not ready, and their pods cannot be read. Wait, or set server.forceUpgrade=true" $plan | fromJson -}}
      {{- fail (printf "This upgrade would stop %s, which the quorum needs. Not ready: %s. Wait until all servers are ready, or accept the outage with server.forceUpgrade=true." .stopped (join ", " .down)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Returns, as JSON, the first ready pod whose stop would cost the quorum, and
the pods that would then be down. An update waits for the pods with a higher
number, so only those with a lower one count.

The name is a message because Helm prints it if the lookup is forbidden. */}}
{{- define "Servers are not ready, and their pods cannot be read. Wait, or set server.forceUpgrade=true" -}}
{{- $down := list -}}
{{- $loss := dict -}}
{{- range $number := until .before -}}
  {{- $name := printf "%s-%d" (include "proconsul.fullname" $.top) $number -}}
  {{- $pod := lookup "v1" "Pod" $.top.Release.Namespace $name -}}
  {{- $stays := lt $number $.after -}}
  {{- if include "proconsul.isReady" $pod -}}
    {{- $isOutdated := ne $.checksum (dig "annotations" "checksum/pod" "" $pod.metadata) -}}
    {{- $stops := or (not $stays) (and $isOutdated (ge $number $.lowest)) -}}
    {{- $left := sub (sub $.after (len $down)) (ternary 1 0 $stays) -}}
    {{- if and $stops $down (lt $left $.quorum) -}}
      {{- $loss = dict "stopped" $name "down" $down -}}
    {{- end -}}
  {{- else if $stays -}}
    {{- $down = append $down $name -}}
  {{- end -}}
{{- end -}}
{{- toJson $loss -}}
{{- end -}}

{{/* "true" if the given pod exists, is ready and is not being deleted. */}}
{{- define "proconsul.isReady" -}}
{{- range dig "status" "conditions" list . -}}
  {{- if and (eq .type "Ready") (eq .status "True") (not $.metadata.deletionTimestamp) }}true{{ end -}}
{{- end -}}
{{- end -}}
