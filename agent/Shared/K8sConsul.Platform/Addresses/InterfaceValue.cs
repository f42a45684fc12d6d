using System.Diagnostics.CodeAnalysis;
using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>An element of an <see cref="AddressList"/>: go-sockaddr's <c>IfAddr</c>, an address with its interface.</summary>
internal sealed class InterfaceValue(InterfaceAddress address) : ITemplateObject, ITemplateText
{
    public static GoType GoType { get; } = GoType.Struct("sockaddr.IfAddr");

    public InterfaceAddress Address { get; } = address;

    public GoType Type => GoType;

    public IReadOnlyList<string> FieldNames => ["SockAddr", "Name", "Flags"];

    public bool TryGetField(string name, out object? value)
    {
        value = name switch
        {
            "SockAddr" => new SockAddrValue(Address),
            "Name" => Address.Name,
            "Flags" => new StringerValue("net.Flags", AddressAttributes.Of("flags", Address)),

            // Go embeds the interface, so .Interface.Name is the same as .Name.
            "Interface" => this,
            _ => null,
        };
        return value is not null;
    }

    public bool TryGetMethod(string name, [NotNullWhen(true)] out TemplateFunction? method)
    {
        method = name switch
        {
            "Attr" => TemplateFunction.Create((string attribute) => AddressAttributes.Of(attribute, Address)),
            "String" => TemplateFunction.Create(ToTemplateText),
            "Type" => TemplateFunction.Create(() => (object?)SockAddrValue.FamilyOf(Address)),
            _ => null,
        };
        return method is not null;
    }

    public string ToTemplateText() => Address.ToString();
}
