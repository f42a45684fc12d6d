using System.Text.Json;
using K8sConsul.Vault;

namespace K8sConsul.TemplateRunner.Secrets;

/// <summary>Decides when a secret is renewed or read again, since Vault has no blocking queries. It reads no clock.</summary>
/// <param name="DefaultLease">Assumed for a secret that states no lifetime.</param>
/// <param name="Threshold">The share of a lifetime that cannot be extended after which the secret is replaced.</param>
/// <param name="Jitter">From 0 to 1. It spreads the requests of instances that started together.</param>
internal readonly record struct SecretSchedule(TimeSpan DefaultLease, double Threshold, double Jitter)
{
    /// <summary>No response, however short its lease, makes the runner issue secrets in a tight loop.</summary>
    public static readonly TimeSpan WaitMin = TimeSpan.FromMilliseconds(500);

    /// <summary>Within 0.05 of the threshold, and closer to it where that would reach 0 or 1.</summary>
    private double Share => Threshold + (((2 * Jitter) - 1) * Math.Min(0.05, Math.Min(Threshold, 1 - Threshold) / 2));

    /// <summary>The step after a read or a write.</summary>
    /// <returns>Null if Vault is rotating the secret at this moment, so that the response is already outdated.</returns>
    public SecretStep? AfterRead(JsonElement response, DateTimeOffset now)
    {
        JsonElement lease = LeaseIn(response);
        TimeSpan duration = lease.Seconds("lease_duration");
        if (lease.Flag("renewable") && duration > TimeSpan.Zero)
        {
            return new SecretStep(Halfway(duration), Renews: true, duration);
        }

        JsonElement data = response.Member("data");
        if (response.Text("lease_id").Length > 0)
        {
            return Replace(duration);
        }

        if (Has(data, "certificate") && IsNumber(data, "expiration"))
        {
            return Replace(DateTimeOffset.UnixEpoch + data.Seconds("expiration") - now);
        }

        if ((Has(data, "rotation_period") || Has(data, "rotation_schedule")) && IsNumber(data, "ttl"))
        {
            TimeSpan ttl = data.Seconds("ttl");
            return ttl > TimeSpan.Zero ? new SecretStep(ttl + TimeSpan.FromSeconds(1)) : null;
        }

        return Replace(Has(data, "secret_id") && IsNumber(data, "secret_id_ttl") ? data.Seconds("secret_id_ttl") : duration);
    }

    /// <summary>Vault refuses no renewal at the maximum lifetime. It grants less than before, so a new secret is needed.</summary>
    /// <param name="response">The response to the renewal.</param>
    /// <param name="former">The duration that the lease had before.</param>
    public SecretStep AfterRenewal(JsonElement response, TimeSpan former)
    {
        JsonElement lease = LeaseIn(response);
        TimeSpan granted = lease.Seconds("lease_duration");
        return new SecretStep(Halfway(granted), Renews: lease.Flag("renewable") && granted >= former, granted);
    }

    /// <summary>The step for a secret that cannot be renewed.</summary>
    /// <param name="lifetime">How long it is valid from now; zero or less if that is unknown.</param>
    public SecretStep Replace(TimeSpan lifetime) => new(AtLeastMin((lifetime > TimeSpan.Zero ? lifetime : DefaultLease) * Share));

    /// <summary>The step for a certificate that an earlier run has issued.</summary>
    /// <returns>Null if the certificate is due for replacement.</returns>
    public SecretStep? AfterRestore(DateTimeOffset notBefore, DateTimeOffset notAfter, DateTimeOffset now)
    {
        TimeSpan wait = notBefore + ((notAfter - notBefore) * Share) - now;
        return wait > TimeSpan.Zero ? new SecretStep(wait) : null;
    }

    /// <summary>A response that creates a token states the token's lease in <c>auth</c>.</summary>
    private static JsonElement LeaseIn(JsonElement response) =>
        response.Member("auth") is { ValueKind: JsonValueKind.Object } auth ? auth : response;

    private static bool Has(JsonElement data, string name) => data.Member(name).ValueKind != JsonValueKind.Undefined;

    private static bool IsNumber(JsonElement data, string name) => data.Member(name).ValueKind == JsonValueKind.Number;

    private static TimeSpan AtLeastMin(TimeSpan wait) => wait > WaitMin ? wait : WaitMin;

    /// <summary>After 40 to 50 % of a lease. The rest is left for retries.</summary>
    private TimeSpan Halfway(TimeSpan lease) => AtLeastMin(lease * (0.4 + (Jitter / 10)));
}
