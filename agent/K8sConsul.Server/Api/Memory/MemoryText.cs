using System.Globalization;

namespace K8sConsul.Api.Memory;

/// <summary>Sizes as refusals state them.</summary>
public static class MemoryText
{
    private const long Mebibyte = 1024 * 1024;

    /// <summary>Rounds up, so that a limit of the stated size is enough.</summary>
    public static string Mebibytes(long bytes) => string.Create(CultureInfo.InvariantCulture, $"{(bytes + Mebibyte - 1) / Mebibyte} MiB");
}
