using Microsoft.CodeAnalysis;

namespace K8sConsul.Fields.Generator;

/// <summary>A type with <c>[WireRecord]</c>. Each of its settable public properties is a field.</summary>
internal sealed class RecordModel(INamedTypeSymbol symbol)
{
    private readonly AttributeData? _attribute = symbol.Attribute("WireRecord");

    public INamedTypeSymbol Symbol => symbol;

    public string Name => symbol.Name;

    public string FullName => symbol.ToDisplayString(SymbolDisplayFormat.FullyQualifiedFormat);

    public string GoType => _attribute.Argument() ?? Name;

    public bool HasGoDecoder => _attribute.Option(nameof(HasGoDecoder), absent: false);

    public bool IgnoresUnknown => _attribute.Option(nameof(IgnoresUnknown), absent: false);

    public string[] Ignores => _attribute.Names(nameof(Ignores));

    /// <summary>In the order of their declaration.</summary>
    public IEnumerable<FieldModel> Fields => symbol.SettableProperties().Select(static property => new FieldModel(property));

    public static RecordModel? Of(ITypeSymbol? type) =>
        type is INamedTypeSymbol named && named.Attribute("WireRecord") is not null ? new RecordModel(named) : null;
}
