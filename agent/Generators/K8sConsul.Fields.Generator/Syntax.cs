using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;

namespace K8sConsul.Fields.Generator;

/// <summary>Reads attributes and formats pieces of source code.</summary>
internal static class Syntax
{
    public static AttributeData? Attribute(this ISymbol symbol, string name) =>
        symbol.GetAttributes().FirstOrDefault(attribute => attribute.AttributeClass?.Name == name + "Attribute");

    public static IEnumerable<IPropertySymbol> SettableProperties(this INamedTypeSymbol type) => type.GetMembers()
        .OfType<IPropertySymbol>()
        .Where(static property => property is { IsStatic: false, DeclaredAccessibility: Accessibility.Public, SetMethod: not null });

    public static string? Argument(this AttributeData? attribute) => attribute?.ConstructorArguments.FirstOrDefault().Value as string;

    public static T Option<T>(this AttributeData? attribute, string name, T absent) =>
        attribute?.NamedArguments.FirstOrDefault(argument => argument.Key == name).Value.Value is T value ? value : absent;

    public static string[] Names(this AttributeData? attribute, string option) =>
        attribute.Option(option, "").Split([' '], StringSplitOptions.RemoveEmptyEntries);

    public static string Literal(string text) => SymbolDisplay.FormatLiteral(text, quote: true);

    public static string Literal(bool value) => value ? "true" : "false";

    /// <summary>One line for each item, for a template's placeholder that is indented by <paramref name="depth"/> levels.</summary>
    public static string Lines<T>(this IEnumerable<T> items, int depth, Func<T, string> line) =>
        string.Join("\n" + new string(' ', depth * 4), items.Select(line));
}
