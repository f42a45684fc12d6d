using System.Text;
using K8sConsul.Agent.Configuration;
using K8sConsul.Go;
using K8sConsul.Posix;

namespace K8sConsul.Agent.Membership.AutoJoin;

/// <summary>Error texts of a provider or a command, which may repeat the secrets that they were given.</summary>
internal static class ForeignText
{
    private const int LengthMax = 1024;

    /// <summary>Shorter words, such as <c>-o</c>, are no secrets, and hiding them would garble the text.</summary>
    private const int SecretLengthMin = 4;

    /// <summary>The program, how it has ended, and its errors without its arguments.</summary>
    public static string FailureOf(IReadOnlyList<string> command, CapturedProgram run)
    {
        // In --token=SECRET, a program may repeat only the value.
        IEnumerable<string> secrets = command.Skip(1).SelectMany(static argument => argument.Split('=', 2)[1..].Append(argument));
        return $"{command[0]}: {run.Status}: {Redacted(Encoding.UTF8.GetString(run.Errors), secrets)}";
    }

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
