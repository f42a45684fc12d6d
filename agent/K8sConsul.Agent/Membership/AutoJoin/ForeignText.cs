using K8sConsul.Agent.Configuration;
using K8sConsul.Go;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Error texts of a provider or a command, which may repeat the secrets that they were given.</summary>
internal static class ForeignText
{
    private const int LengthMax = 1024;

    /// <summary>Shorter words, such as <c>-o</c>, are no secrets, and hiding them would garble the text.</summary>
    private const int SecretLengthMin = 4;

    /// <returns>One bounded line, without the secrets.</returns>
    public static string Redacted(string text, IEnumerable<string> secrets)
    {
        // The longest first, because one may contain another.
        foreach (string secret in secrets.Where(static it => it.Length >= SecretLengthMin).OrderByDescending(static it => it.Length))
        {
            text = text.Replace(secret, JoinEntry.Hidden, StringComparison.Ordinal);
        }

        text = text.Trim();
        return PrintableText.Line(text[..Math.Min(text.Length, LengthMax)]);
    }
}
