using System.Diagnostics.CodeAnalysis;
using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>A Go value that a template can print, or convert with its method <c>String</c>.</summary>
internal sealed class StringerValue(string typeName, string text) : ITemplateText, ITemplateMethods
{
    public GoType Type => GoType.Struct(typeName);

    public bool TryGetMethod(string name, [NotNullWhen(true)] out TemplateFunction? method)
    {
        method = name is "String" ? TemplateFunction.Create(ToTemplateText) : null;
        return method is not null;
    }

    public string ToTemplateText() => text;
}
