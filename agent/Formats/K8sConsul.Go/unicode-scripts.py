#!/usr/bin/env python3
# Writes the table of UnicodeScripts from Unicode's Scripts.txt, which Debian has in the package unicode-data:
# ./unicode-scripts.py </usr/share/unicode/Scripts.txt >UnicodeScripts.Table.cs
import sys
import textwrap

source = sys.stdin.readline().strip("# \n")
scripts = {}
for line in sys.stdin:
    if data := line.partition("#")[0].strip():
        runes, name = data.split(";")
        bounds = [int(bound, 16) for bound in runes.split("..")]
        scripts.setdefault(name.strip(), []).append((bounds[0], bounds[-1]))

print(f'''namespace K8sConsul.Go;

/// <content>Written by <c>unicode-scripts.py</c> from {source}, © Unicode, Inc.</content>
internal static partial class UnicodeScripts
{{
    /// <summary>Each line has the name of a script and some of its code points, in hexadecimal.</summary>
    private const string Table = """''')
for name, ranges in sorted(scripts.items()):
    merged = []
    for low, high in sorted(ranges):
        if merged and merged[-1][1] == low - 1:
            low = merged.pop()[0]
        merged.append((low, high))
    text = " ".join(f"{low:X}" if low == high else f"{low:X}-{high:X}" for low, high in merged)
    indent = f"        {name} "
    print(textwrap.fill(text, 140, initial_indent=indent, subsequent_indent=indent, break_on_hyphens=False))
print('        """;\n}')
