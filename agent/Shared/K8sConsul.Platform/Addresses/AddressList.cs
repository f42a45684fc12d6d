using System.Collections;
using K8sConsul.Template;

namespace K8sConsul.Addresses;

/// <summary>A list of addresses in a template: go-sockaddr's <c>IfAddrs</c>.</summary>
internal sealed class AddressList(IReadOnlyList<InterfaceAddress> addresses) : ITemplateList
{
    public static GoType GoType { get; } = GoType.Named("sockaddr.IfAddrs", GoType.SliceOf(InterfaceValue.GoType));

    public GoType Type => GoType;

    public int Count => addresses.Count;

    public object? this[int index] => new InterfaceValue(addresses[index]);

    /// <summary>The addresses of a list that a template passes, which may be a slice of an <see cref="AddressList"/>, or nil.</summary>
    public static List<InterfaceAddress> Unwrap(object? list) =>
        [.. (GoData.TryItems(list) ?? []).Cast<InterfaceValue>().Select(item => item.Address)];

    public IEnumerator<object?> GetEnumerator() => addresses.Select(address => new InterfaceValue(address)).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
