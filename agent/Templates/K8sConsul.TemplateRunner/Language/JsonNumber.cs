using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using K8sConsul.Template;

namespace K8sConsul.TemplateRunner.Language;

/// <summary>
/// A number in a secret. Like Go's <c>json.Number</c> it prints as Vault wrote it, and it is compared as that text. Unlike
/// that type, it can also be compared with a number.
/// </summary>
internal sealed class JsonNumber(string literal) : ITemplateText, ITemplateMethods
{
    private static readonly GoType Whole = GoType.Named("json.Number", GoType.Int64);
    private static readonly GoType Real = GoType.Named("json.Number", GoType.Float64);

    private readonly long? _whole = long.TryParse(literal, CultureInfo.InvariantCulture, out long whole) ? whole : null;

    public GoType Type => _whole is null ? Real : Whole;

    public object? Value => (object?)_whole ?? ToReal();

    public bool ComparesAsText => true;

    public string ToTemplateText() => literal;

    public bool TryGetMethod(string name, [NotNullWhen(true)] out TemplateFunction? method)
    {
        method = name switch
        {
            "String" => TemplateFunction.Create(() => literal),
            "Int64" => TemplateFunction.Create(() => _whole ?? throw new TemplateFunctionException("the number is not an integer")),
            "Float64" => TemplateFunction.Create(ToReal),
            _ => null,
        };
        return method is not null;
    }

    private double ToReal() => double.Parse(literal, CultureInfo.InvariantCulture);
}
