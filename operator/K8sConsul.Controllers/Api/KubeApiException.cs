using System.Net;
using k8s.Models;

namespace K8sConsul.Controllers.Api;

/// <summary>The API server refused a request. The message names the request and the server's own reason.</summary>
public sealed class KubeApiException(string request, HttpStatusCode code, V1Status? status, string text, TimeSpan? retryAfter = null)
    : Exception($"{request}: {(int)code} {status?.Message ?? text}")
{
    private const double RetryAfterSecondsMax = 300;

    public HttpStatusCode Code { get; } = code;

    /// <summary>The delay that the server asked for, in a header or in its Status; zero if it asked for none.</summary>
    public TimeSpan RetryAfter { get; } =
        TimeSpan.FromSeconds(Math.Clamp(retryAfter?.TotalSeconds ?? status?.Details?.RetryAfterSeconds ?? 0, 0, RetryAfterSecondsMax));

    /// <summary>Such as "AlreadyExists" or "Expired"; "" when the answer was no Status.</summary>
    public string Reason { get; } = status?.Reason ?? "";

    public bool IsNotFound => Code == HttpStatusCode.NotFound;

    public bool IsForbidden => Code == HttpStatusCode.Forbidden;

    /// <summary>The server's own text, without the request.</summary>
    public string ServerMessage { get; } = status?.Message ?? text;

    /// <summary>RBAC has refused a creation. An admission policy refuses with the same code, but another text.</summary>
    public bool LacksPermission => IsForbidden && ServerMessage.Contains(" cannot create resource ", StringComparison.Ordinal);

    public bool IsConflict => Code == HttpStatusCode.Conflict;

    /// <summary>The resource version is too old to continue from: list again.</summary>
    public bool IsGone => Code == HttpStatusCode.Gone || Reason is "Expired" or "Gone";
}
