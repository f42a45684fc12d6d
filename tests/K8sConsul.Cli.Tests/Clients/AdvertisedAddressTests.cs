using K8sConsul.AspNetCore;
using Microsoft.AspNetCore.Http;

namespace K8sConsul.Clients.Tests;

public sealed class AdvertisedAddressTests
{
    private static readonly string[] _listeners = ["http://unix:/run/app.sock", "http://[::]:8080", "https://[::]:8443"];

    [Theory]
    [InlineData(null, 8080)]
    [InlineData("HTTPS", 8443)]
    public void The_first_TCP_listener_of_the_scheme_is_registered(string? scheme, int port) =>
        Assert.Equal(port, AdvertisedAddress.ChooseListener(_listeners, new() { Scheme = scheme })?.Port);

    [Theory]
    [InlineData("http://unix:/run/app.sock", null)]
    [InlineData("http://pipe:/app", null)]
    [InlineData("http://[::]:8080", "https")]
    public void An_application_with_only_other_listeners_is_told_what_to_set(string listener, string? scheme)
    {
        var failure = Assert.Throws<InvalidOperationException>(
            () => AdvertisedAddress.ChooseListener([listener], new() { Scheme = scheme }));
        Assert.Contains("ConsulRegistrationOptions.Port", failure.Message);
    }

    [Theory]
    [InlineData("http://unix:/run/app.sock", null, "http://*:81")]
    [InlineData("http://127.0.0.1:8080", "HTTPS", "https://*:81")]
    [InlineData(null, null, "http://*:81")]
    public void A_configured_port_needs_no_listener(string? listener, string? scheme, string expected) => Assert.Equal(
        expected, AdvertisedAddress.ChooseListener(listener is null ? [] : [listener], new() { Scheme = scheme, Port = 81 })?.ToString());

    [Theory]
    [InlineData("http://0.0.0.0:1", null)]
    [InlineData("http://[::]:1", null)]
    [InlineData("http://*:1", null)]
    [InlineData("http://localhost:1", "127.0.0.1")]
    [InlineData("http://10.0.0.1:1", "10.0.0.1")]
    [InlineData("http://[fd00::1]:1", "fd00::1")]
    public void Only_a_specific_address_is_registered(string listener, string? host) =>
        Assert.Equal(host, AdvertisedAddress.HostOf(BindingAddress.Parse(listener)));

    [Theory]
    [InlineData("127.0.0.1:8500")]
    [InlineData("https://localhost:8501/consul")]
    [InlineData("unix:///run/consul.sock")]
    public async Task A_local_agent_supplies_the_address(string agent) =>
        Assert.Null(await AdvertisedAddress.TowardAsync(agent, TestContext.Current.CancellationToken));
}
