using System.Security.Cryptography;

namespace K8sConsul.Template.Functions;

/// <summary>What the functions need from the machine. If a part is null, the functions that need it are absent, unless noted.</summary>
public sealed record FunctionHost
{
    /// <summary>An environment variable; null or empty when it is not set.</summary>
    public Func<string, string?>? Environment { get; init; }

    /// <summary>The current time.</summary>
    public Func<DateTimeOffset>? Clock { get; init; }

    /// <summary>A random number from 0 up to below its argument, which is positive.</summary>
    public Func<int, int>? Random { get; init; }

    /// <summary>Creates a key, like <see cref="PrivateKeys.Create"/>. Certificates also need the clock and random numbers.</summary>
    public Func<PrivateKeyKind, AsymmetricAlgorithm>? PrivateKey { get; init; }

    /// <summary>The time zone of a date that names none. The default is UTC.</summary>
    public TimeZoneInfo LocalZone { get; init; } = TimeZoneInfo.Utc;

    /// <summary>Gets what <c>spew_dump</c> and <c>spew_printf</c> show. Not given: it is dropped.</summary>
    public Action<string>? Debug { get; init; }
}
