using System.Globalization;

namespace K8sConsul.Clustering.Replicas;

/// <summary>The evidence that a server's state differs from that of the majority.</summary>
/// <param name="Index">The log index at which the difference was last seen.</param>
/// <param name="Tables">The names of the tables that differ, separated by commas.</param>
public sealed record QuarantineMark(ulong Index, string Tables)
{
    /// <returns>Null unless the text has the form that <see cref="ToString"/> writes.</returns>
    public static QuarantineMark? Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return text.Split(' ', 2) is [string number, string tables]
            && ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out ulong index)
            ? new QuarantineMark(index, tables)
            : null;
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index} {Tables}");
}
