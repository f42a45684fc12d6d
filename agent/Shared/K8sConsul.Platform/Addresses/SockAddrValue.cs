using System.Diagnostics.CodeAnalysis;
using System.Net;
using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>The field <c>.SockAddr</c>: go-sockaddr's <c>IPv4Addr</c> or <c>IPv6Addr</c>, an address with its prefix length.</summary>
internal sealed class SockAddrValue(InterfaceAddress address) : ITemplateText, ITemplateMethods
{
    public GoType Type => GoType.Struct($"sockaddr.{Attribute("type")}Addr");

    /// <summary>The result of the method <c>Type</c>, which prints as <c>IPv4</c> or <c>IPv6</c>.</summary>
    public static StringerValue FamilyOf(InterfaceAddress address) => new("sockaddr.SockAddrType", AddressAttributes.Of("type", address));

    public bool TryGetMethod(string name, [NotNullWhen(true)] out TemplateFunction? method)
    {
        object? result = name switch
        {
            "String" => ToTemplateText(),
            "Type" => FamilyOf(address),
            "NetIP" => new StringerValue("net.IP", Attribute("address")),
            "NetIPNet" => new StringerValue("net.IPNet", address.Network.ToString()),
            "Maskbits" => (nint)address.PrefixLength,
            "Network" => new SockAddrValue(address with { Address = address.Network.BaseAddress }),
            "Host" => SingleAddress("address"),
            "FirstUsable" => SingleAddress("first_usable"),
            "LastUsable" => SingleAddress("last_usable"),
            "AddressBinString" => Attribute("binary"),
            "AddressHexString" => Attribute("hex"),
            _ => null,
        };
        method = result is null ? null : TemplateFunction.Create<object?>(() => result);
        return method is not null;
    }

    public string ToTemplateText() => Attribute("string");

    private string Attribute(string name) => AddressAttributes.Of(name, address);

    private SockAddrValue SingleAddress(string attribute) =>
        new(address with { Address = IPAddress.Parse(Attribute(attribute)), PrefixLength = AddressBits.WidthOf(address.Address) });
}
