using K8sConsul.Contracts.Client;

namespace K8sConsul.Api;

/// <summary>The refusals by the servers' rate limits. Agents of earlier releases compare their texts, which name no setting.</summary>
public static class RateRefusals
{
    public static ApiResponse RefuseWrite() =>
        ApiResponse.Refusal(503, "rate limit exceeded, try again later", RefusalCode.WriteRateLimit);

    public static ApiResponse RefuseRequest() =>
        ApiResponse.Refusal(429, "rate limit exceeded, try a different server", RefusalCode.RequestRateLimit);

    public static ApiRefusedException RefuseSigning() =>
        new(429, "Rate limit reached, try again later") { Code = RefusalCode.SigningRateLimit };

    /// <summary>The error for an operator: if a limit has refused the request, the name of its setting is added.</summary>
    public static string Explain(string error, RefusalCode code) => code switch
    {
        RefusalCode.WriteRateLimit => $"{error}. The limit is limits.request_limits.write_rate of the servers",
        RefusalCode.RequestRateLimit => $"{error}. The limit is limits.request_limits of the servers",
        RefusalCode.SigningRateLimit => $"{error}. The limit is CSRMaxPerSecond or CSRMaxConcurrent of the CA",
        _ => error,
    };
}
