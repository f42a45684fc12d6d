using System.Net;

namespace K8sConsul.Addresses.Tests;

/// <summary>A machine with the interfaces a test wants.</summary>
internal sealed class FakeMachine : INetworkInterfaces
{
    private readonly List<InterfaceAddress> _addresses = [];

    public string? Default { get; set; }

    public FakeMachine With(
        string name, string network, InterfaceFlags flags = InterfaceFlags.Up | InterfaceFlags.Broadcast | InterfaceFlags.Multicast)
    {
        string[] parts = network.Split('/');
        _addresses.Add(new InterfaceAddress(
            name, flags, IPAddress.Parse(parts[0]), int.Parse(parts[1], System.Globalization.CultureInfo.InvariantCulture)));
        return this;
    }

    public IReadOnlyList<InterfaceAddress> Addresses()
    {
        return _addresses;
    }

    public string? DefaultInterface()
    {
        return Default;
    }
}
