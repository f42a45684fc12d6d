using System.Text.RegularExpressions;

namespace K8sConsul.Registrator.Reconciliation;

/// <summary>
/// Applications use variables such as <c>SERVICE_PASSWORD</c> for their own settings. Those must not become metadata, which everyone who
/// may discover the service can read.
/// </summary>
internal static partial class SecretVariables
{
    /// <summary>Whether the name of an environment variable says that its value is a secret.</summary>
    public static bool Matches(string name) => SecretWord().IsMatch(name);

    [GeneratedRegex(
        "(PASSWORD|PASSWD|PASSPHRASE|SECRET|TOKEN|CREDENTIAL|_PASS|_PWD|(API|ACCESS|ACCOUNT|PRIVATE|ROLE|SIGNING|ENCRYPTION)_?KEY)S?(_|$)"
        + "|^SERVICE_([0-9]+_)?KEY$",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex SecretWord();
}
