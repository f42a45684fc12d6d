{{- /*
Copies values into an object, leaving out empty ones. As in HashiCorp's chart, each may be YAML or a string with a template of YAML.
Takes the root, the path of a section, the target, and the kind of each key: "map", "slice", or "strings" for a map of strings.
*/ -}}
{{- define "consul.copy" -}}
  {{- $section := (first .).Values -}}
  {{- range splitList "." (index . 1) }}{{ $section = get $section . | default dict }}{{ end -}}
  {{- include "consul.copyFrom" (list (first .) (index . 1) $section (index . 2) (last .)) -}}
{{- end -}}

{{- /* The same for values that no path leads to, such as an entry of a list. They come after the path, which only messages use. */ -}}
{{- define "consul.copyFrom" -}}
  {{- $root := first . -}}
  {{- $section := index . 2 -}}
  {{- range $key, $kind := last . -}}
    {{- $path := print (index $ 1) "." $key -}}
    {{- $value := get $section $key -}}
    {{- if and $value (kindIs "string" $value) -}}
      {{- $parsed := printf "value:\n%s" (tpl $value $root | indent 2) | fromYaml -}}
      {{- $value = $parsed.Error | default $parsed.value -}}
    {{- end -}}
    {{- if not $value -}}
    {{- else if not (kindIs (replace "strings" "map" $kind) $value) -}}
      {{- $expected := eq $kind "slice" | ternary "list" "object" -}}
      {{- include "consul.refuse" (list $root $path (printf "must be a YAML %s: %v" $expected $value)) -}}
    {{- else if eq $kind "strings" -}}
      {{- $_ := set (index $ 3) $key (include "consul.strings" (list $root $path $value) | fromJson) -}}
    {{- else -}}
      {{- $_ := set (index $ 3) $key (deepCopy $value) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}

{{- /* A map with all values as strings, in JSON. Helm reads numbers as floats, which toString would print with an exponent. */ -}}
{{- define "consul.strings" -}}
  {{- $strings := dict -}}
  {{- range $key, $value := last . -}}
    {{- $path := print (index $ 1) "." $key -}}
    {{- if kindIs "string" $value -}}
      {{- $_ := set $strings $key $value -}}
    {{- else if or (kindIs "map" $value) (kindIs "slice" $value) -}}
      {{- include "consul.refuse" (list (first $) $path "must be a string") -}}
    {{- else if and (kindIs "float64" $value) (ge (float64 (toJson $value | trimPrefix "-")) 9007199254740992.0) -}}
      {{- include "consul.refuse" (list (first $) $path "Helm rounds a number of this size; put it in quotes") -}}
    {{- else if not (kindIs "invalid" $value) -}}
      {{- $_ := set $strings $key (toJson $value) -}}
    {{- end -}}
  {{- end -}}
  {{- toJson $strings -}}
{{- end -}}

{{- /* The agent configuration of "server" or "client", in JSON. Takes the root and that name. */ -}}
{{- define "consul.extraConfig" -}}
  {{- $root := first . -}}
  {{- $config := index $root.Values (last .) "extraConfig" | default dict -}}
  {{- if kindIs "string" $config -}}
    {{- /* With --set, it comes with a pair of quotes around it. */ -}}
    {{- $text := regexReplaceAll `(?s)^"(.*)"$` (tpl $config $root | trim) "${1}" | default "{}" -}}
    {{- $config = fromJson $text -}}
    {{- if and (hasKey $config "Error") (not (contains `"Error"` $text)) -}}
      {{- include "consul.refuse" (list $root (print (last .) ".extraConfig") (print "must be a JSON object: " $config.Error)) -}}
    {{- end -}}
  {{- end -}}
  {{- toJson $config -}}
{{- end -}}

{{- /* Copies secretName and secretKey, if there is a name. Takes the root, the path of the reference, the reference and the target. */ -}}
{{- define "consul.copySecretRef" -}}
  {{- $ref := index . 2 -}}
  {{- if ($ref).secretName -}}
    {{- $_ := merge (last .) (pick $ref "secretName" "secretKey") -}}
    {{- if not $ref.secretKey -}}
      {{- include "consul.refuse" (list (first .) (print (index . 1) ".secretKey") "required with secretName") -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
