#!/usr/bin/env bash
# The dashboards against Grafana's own types: npm's @grafana/schema, by TypeScript's compiler. Each property must be one that Grafana
# knows, of its type. The packages are installed in build/grafana/ at the first run.
#
#   tests/http/dashboards.sh [FILE.json...]      those in packaging/grafana/, or those named
set -euo pipefail
cd "$(dirname "$0")/../.."
. tests/isolate.sh
folder=${PGMESH_BUILD:-build}/grafana
[ $# -gt 0 ] || set -- packaging/grafana/*.json
command -v npm >/dev/null || { echo 'ok dashboards # SKIP there is no npm'; exit 0; }
mkdir -p "$folder"
if [ ! -d "$folder/node_modules/@grafana/schema" ] || ! cmp -s tests/http/package.json "$folder/package.json"; then
    cp tests/http/package.json "$folder/"
    # Its own limits are for one request each; a registry that answers slowly would hold the tests up.
    with_network timeout -k 5 90 npm install --prefix "$folder" --silent --no-audit --no-fund --fetch-retries=0 --fetch-timeout=20000 --engine-strict \
        >"$folder/npm.log" 2>&1 </dev/null || {
        [ $? != 124 ] || why=' within 90 s'
        rm -rf "$folder/node_modules"
        echo "ok dashboards # SKIP npm cannot install what tests/http/package.json requires${why:-}"
        exit 0
    }
fi

failed=0
for file in "$@"; do
    name=${file##*/}
    {
        cat <<'TYPES'
import type { Dashboard, Panel, FieldConfigSource, FieldConfig } from './node_modules/@grafana/schema/dist/types/raw/dashboard/x/types.gen';
import type { Options as Stat } from './node_modules/@grafana/schema/dist/types/raw/composable/stat/panelcfg/x/types.gen';
import type { Options as BarGauge } from './node_modules/@grafana/schema/dist/types/raw/composable/bargauge/panelcfg/x/types.gen';
import type { Options as Series, FieldConfig as SeriesField } from './node_modules/@grafana/schema/dist/types/raw/composable/timeseries/panelcfg/x/types.gen';
import type { Options as States, FieldConfig as StatesField } from './node_modules/@grafana/schema/dist/types/raw/composable/statetimeline/panelcfg/x/types.gen';
import type { AnnotationQuery, DataSourceRef } from './node_modules/@grafana/schema/dist/types/raw/dashboard/x/types.gen';
// What the data source of Prometheus adds of its own; the package leaves it open.
type PrometheusDataQuery = { refId: string; expr: string; legendFormat?: string; instant?: boolean; range?: boolean; format?: 'time_series' | 'table' | 'heatmap'; datasource: DataSourceRef };
type Annotation = AnnotationQuery & { expr: string; titleFormat: string };
// JSON has the values of enums, not their names; and what a program adds by itself may be left out.
type Plain<T> = T extends string ? `${T}` : T extends number ? (`${T}` extends `${infer N extends number}` ? N : T)
    : T extends (infer E)[] ? Plain<E>[] : T extends object ? { [K in keyof T]: Plain<T[K]> } : T;
type Of<Type extends string, Options, Field> = Omit<Panel, 'type' | 'options' | 'fieldConfig' | 'targets'> & {
    type: Type; options?: Partial<Options>; targets: PrometheusDataQuery[];
    fieldConfig: Omit<FieldConfigSource, 'defaults'> & { defaults: Omit<FieldConfig, 'custom'> & { custom?: Partial<Field> } } };
type Ours = Of<'stat', Stat, {}> | Of<'bargauge', BarGauge, {}> | Of<'timeseries', Series, SeriesField> | Of<'state-timeline', States, StatesField>;
TYPES
        printf 'export const dashboard: Plain<Omit<Dashboard, "panels" | "annotations"> & { panels: Ours[]; annotations: { list: Annotation[] } }> =\n'
        cat "$file"
    } >"$folder/${name%.json}.ts"
    if said=$(cd "$folder" && node_modules/.bin/tsc --noEmit --strict --skipLibCheck --module esnext --moduleResolution bundler --target es2022 "${name%.json}.ts" 2>&1); then
        echo "ok dashboard $name is one by Grafana's types"
    else
        echo "not ok dashboard $name: $said"
        failed=1
    fi
done
exit "$failed"
