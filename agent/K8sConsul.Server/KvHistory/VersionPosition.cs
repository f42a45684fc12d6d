using System.Globalization;
using K8sConsul.Api;
using K8sConsul.Go;
using K8sConsul.State.Records;

namespace K8sConsul.Server.KvHistory;

/// <summary>The place of a version in a list that begins with the newest. New versions do not move the pages that follow.</summary>
internal readonly record struct VersionPosition(ulong Index, ulong Number, string Key)
{
    public static IComparer<VersionPosition> Order { get; } = Comparer<VersionPosition>.Create(Compare);

    public static VersionPosition Of(KvVersionRecord version) => new(version.Index, version.Number, version.Key);

    /// <returns>Null for the empty text, which asks for the first page.</returns>
    /// <exception cref="ApiRefusedException">400: the text is not from <see cref="ToString"/>.</exception>
    public static VersionPosition? Parse(string text)
    {
        if (text.Length == 0)
        {
            return null;
        }

        if (text.Split('.', 3) is [string first, string second, string key]
            && QueryNumber.TryParse(first, out ulong index, out _)
            && QueryNumber.TryParse(second, out ulong number, out _))
        {
            return new VersionPosition(index, number, key);
        }

        throw ApiRefusedException.BadRequest($"Invalid after {GoText.Quote(text)}: it must be the field Next of the page before");
    }

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Index}.{Number}.{Key}");

    private static int Compare(VersionPosition first, VersionPosition second)
    {
        if (first.Index != second.Index)
        {
            return second.Index.CompareTo(first.Index);
        }

        int byKey = Utf8Text.Compare(first.Key, second.Key);
        return byKey != 0 ? byKey : second.Number.CompareTo(first.Number);
    }
}
