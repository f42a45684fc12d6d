using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace K8sConsul.Agent.Tls;

/// <summary>Finds a reload that skips a step of replacing the agents' CA.</summary>
/// <remarks>
/// Open connections survive a reload, so the mistake would show only at the next restart or election. The agent's former files stand
/// for those of the other agents, which it cannot see.
/// </remarks>
internal static class TrustChange
{
    private const string Advice = "To replace the CA, first add the new one to ca_file on all agents, then replace their certificates, "
        + "and only then remove the old one";

    public static IReadOnlyList<string> Warnings(TlsMaterial before, TlsMaterial after, DateTimeOffset now)
    {
        if (before.Chain.Length == 0 || FindError(before, before.Chain, now) is not null)
        {
            // With auto_encrypt, or with another CA for the servers, only the CAs themselves show whom the agent has trusted.
            bool dropsAll = before.Anchors.Count > 0 && before.Anchors.All(anchor => FindError(after, [anchor], now) is not null);
            return dropsAll ? [$"This agent no longer trusts any of its former CAs, and may refuse the other agents. {Advice}"] : [];
        }

        List<string> warnings = [];
        if (FindError(after, before.Chain, now) is { } distrusted)
        {
            warnings.Add($"This agent now refuses agents with certificates like the one that it had so far ({distrusted}). {Advice}");
        }

        if (after.Chain.Length > 0 && FindError(before, after.Chain, now) is { } refused)
        {
            warnings.Add($"Agents that trust only this agent's former CAs will refuse its new certificate ({refused}). {Advice}");
        }

        return warnings;
    }

    public static string? FindError(TlsMaterial verifier, X509Certificate2[] chain, DateTimeOffset now)
    {
        try
        {
            return verifier.Authorities.FindError(chain[0], chain[1..], now);
        }
        catch (CryptographicException failure)
        {
            return failure.Message;
        }
    }
}
