using System.Globalization;

namespace K8sConsul.Mesh;

/// <summary>The format versions that this program knows. The class is partial so that a test build can add one.</summary>
public static partial class FormatVersions
{
    /// <summary>The version of release 2.0, the last one that does not state its version to other programs.</summary>
    public const FormatVersion Unstated = FormatVersion.ServiceMesh;

    /// <summary>The query parameter in which a reader of config entries states its version.</summary>
    public const string Parameter = "format-version";

    /// <summary>In ascending order.</summary>
    public static IReadOnlyList<FormatVersion> All { get; } = Enum.GetValues<FormatVersion>();

    /// <summary>The highest version that this program reads.</summary>
    public static FormatVersion Current => All[^1];

    public static FormatVersion Max(FormatVersion left, FormatVersion right) => left > right ? left : right;

    /// <summary>The highest version that one of the records requires.</summary>
    public static FormatVersion RequiredBy<T>(IEnumerable<T>? records)
        where T : IVersioned
    {
        FormatVersion version = FormatVersion.Initial;
        foreach (T record in records ?? [])
        {
            version = Max(version, record.RequiredVersion());
        }

        return version;
    }

    /// <summary>The highest version that both this program and a reader of config entries know.</summary>
    /// <param name="stated">The reader's <see cref="Parameter"/>. Anything but a number means <see cref="Unstated"/>.</param>
    public static FormatVersion Negotiate(string stated) =>
        int.TryParse(stated, NumberStyles.None, CultureInfo.InvariantCulture, out int number)
            ? (FormatVersion)Math.Clamp(number, (int)Unstated, (int)Current)
            : Unstated;

    /// <summary>The version's number, as it is sent and shown.</summary>
    public static string ToNumber(this FormatVersion version) => ((int)version).ToString(CultureInfo.InvariantCulture);
}
