using K8sConsul.Api;
using K8sConsul.Logging;
using K8sConsul.State.Acl;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Server.Acl.Login;

/// <summary>
/// Keeps auth methods between logins, and with them what they have fetched from their providers. Writing a method drops that, so an
/// administrator can end the use of a withdrawn key at once. Thread-safe.
/// </summary>
internal sealed partial class AuthMethodCache(TimeProvider time, ILogger<AuthMethodCache> logger)
{
    /// <summary>Beyond this number, the method that has been unused for longest is dropped.</summary>
    public const int MethodsMax = 256;

    private readonly Lock _gate = new();

    /// <summary>By name, in the order of their last use.</summary>
    private readonly OrderedDictionary<string, Entry> _entries = new(StringComparer.OrdinalIgnoreCase);

    /// <exception cref="ApiRefusedException">500: the method's configuration is invalid.</exception>
    public AuthMethod Get(AuthMethodRecord record)
    {
        lock (_gate)
        {
            if (!_entries.Remove(record.Name, out Entry? entry) || !IsSame(entry.Record, record))
            {
                entry = new Entry(record, AuthMethod.Of(record, time, failure => LogFetchFailed(logger, record.Name, failure.Message)));
            }

            if (_entries.Count == MethodsMax)
            {
                _entries.RemoveAt(0);
            }

            _entries.Add(record.Name, entry);
            return entry.Method;
        }
    }

    /// <summary>After a restore, the same index may belong to another configuration.</summary>
    private static bool IsSame(AuthMethodRecord one, AuthMethodRecord other) =>
        (one.ModifyIndex, one.Type, one.ConfigJson) == (other.ModifyIndex, other.Type, other.ConfigJson);

    [LoggerMessage(
        LogEvents.IdentityProviderFailed, LogLevel.Warning, "cannot fetch from the identity provider: method={Method} error={Error}")]
    private static partial void LogFetchFailed(ILogger logger, string method, string error);

    private sealed record Entry(AuthMethodRecord Record, AuthMethod Method);
}
