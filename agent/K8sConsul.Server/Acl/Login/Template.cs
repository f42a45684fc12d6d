using System.Globalization;
using System.Text;
using K8sConsul.Api;

namespace K8sConsul.Server.Acl.Login;

/// <summary>Names with <c>${variables}</c> in them.</summary>
internal static class Template
{
    /// <param name="template">Such as <c>web-${value.team}</c>.</param>
    /// <param name="valueOf">Null for a variable that there is not.</param>
    /// <exception cref="ApiRefusedException">500: a variable is unknown, or has no end.</exception>
    public static string Replace(string template, Func<string, string?> valueOf)
    {
        var text = new StringBuilder();
        int at = 0;
        while (template.IndexOf("${", at, StringComparison.Ordinal) is var start and >= 0)
        {
            int end = template.IndexOf('}', start);
            if (end < 0)
            {
                throw Invalid(template.Length, "expected expression but found end of string");
            }

            string name = template[(start + 2)..end].Trim();
            text.Append(template, at, start - at).Append(valueOf(name) ?? throw Invalid(start + 2, "unknown variable accessed: " + name));
            at = end + 1;
        }

        return text.Append(template, at, template.Length - at).ToString();
    }

    private static ApiRefusedException Invalid(int at, string problem) =>
        ApiRefusedException.Failed(string.Create(CultureInfo.InvariantCulture, $"Invalid Binding Rule: invalid BindName: 1:{at + 1}: {problem}"));
}
