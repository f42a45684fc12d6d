using System.Globalization;
using System.Text;
using K8sConsul.Cli.Output;
using K8sConsul.Contracts.Model;
using K8sConsul.Go;

namespace K8sConsul.Cli.Commands.Acl;

/// <summary>Builds the pretty format of ACL objects: lines of a label and its value.</summary>
/// <param name="labelWidth">The column where values begin, counted from the indent.</param>
/// <param name="indent">Precedes every line except titles.</param>
internal sealed class AclText(int labelWidth, string indent = "")
{
    private readonly StringBuilder _text = new();

    /// <summary>The first line of an entry.</summary>
    public void Title(string name)
    {
        _text.Append(PrintableText.Line(name)).Append(":\n");
    }

    public void Line(string label, string? value)
    {
        _text.Append(indent).Append((label + ":").PadRight(labelWidth)).Append(PrintableText.Line(value)).Append('\n');
    }

    public void LineUnlessEmpty(string label, string? value)
    {
        if (!string.IsNullOrEmpty(value))
        {
            Line(label, value);
        }
    }

    public void Line(string label, bool value)
    {
        Line(label, value ? "true" : "false");
    }

    /// <param name="label">Without its colon.</param>
    /// <param name="value">In RFC 3339; printed in the format of Go's <c>Time.String</c>.</param>
    public void Time(string label, string value)
    {
        Line(label, GoTime(value));
    }

    public void Indexes(ulong created, ulong modified)
    {
        Line("Create Index", created.ToString(CultureInfo.InvariantCulture));
        Line("Modify Index", modified.ToString(CultureInfo.InvariantCulture));
    }

    public void Hash(byte[]? hash)
    {
        Line("Hash", Convert.ToHexStringLower(hash ?? []));
    }

    /// <summary>A text of several lines, unchanged and without a newline at its end.</summary>
    public void Block(string label, string? text)
    {
        _text.Append(indent).Append(label).Append(":\n").Append(text);
    }

    public void Raw(string text)
    {
        _text.Append(text);
    }

    public void Links(string label, List<AclLink>? links)
    {
        Section(label, links, link => EscapedText.Of($"{link.ID} - {link.Name}"));
    }

    public void Identities(IAclGrantee grantee)
    {
        Section("Service Identities", grantee.ServiceIdentities, identity =>
            EscapedText.Of($"{identity.ServiceName} (Datacenters: {Places(identity.Datacenters)})"));
        Section("Node Identities", grantee.NodeIdentities, identity =>
            EscapedText.Of($"{identity.NodeName} (Datacenter: {identity.Datacenter})"));
        Section("Templated Policies", grantee.TemplatedPolicies, Describe);
    }

    public override string ToString()
    {
        return _text.ToString();
    }

    public static string Places(List<string>? datacenters) => datacenters is { Count: > 0 } ? string.Join(", ", datacenters) : "all";

    /// <summary>Its name, and lines below it.</summary>
    private string Describe(AclTemplatedPolicy policy)
    {
        string below = $"\n{indent}      ";
        string variable = policy.TemplateVariables is { Name.Length: > 0 } variables
            ? $"{below}Name: {PrintableText.Line(variables.Name)}"
            : string.Empty;
        return $"{policy.TemplateName}{variable}{below}Datacenters: {PrintableText.Line(Places(policy.Datacenters))}";
    }

    private void Section<T>(string label, List<T>? items, Func<T, string> describe)
    {
        if (items is not { Count: > 0 })
        {
            return;
        }

        _text.Append(indent).Append(label).Append(":\n");
        foreach (T item in items)
        {
            _text.Append(indent).Append("   ").Append(describe(item)).Append('\n');
        }
    }

    /// <summary><c>2026-11-20T09:41:01.25Z</c> becomes <c>2026-11-20 09:41:01.25 +0000 UTC</c>. Converted as text, because .NET's types have no nanoseconds.</summary>
    private static string GoTime(string text)
    {
        const int DateLength = 10;
        int zone = text.LastIndexOfAny(['Z', '+', '-']);
        if (zone <= DateLength)
        {
            return text;
        }

        string offset = text[zone..].Replace(":", string.Empty, StringComparison.Ordinal);
        string shown = offset is "Z" ? "+0000 UTC" : $"{offset} {offset}";
        return $"{text[..DateLength]} {text[(DateLength + 1)..zone]} {shown}";
    }
}
