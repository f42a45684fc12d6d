using System.Net;

namespace K8sConsul.Go.Tests;

public sealed class GoIpTests
{
    [Theory]
    [InlineData("10.0.0.1", "10.0.0.1")]
    [InlineData("192.168.001.010", "192.168.1.10")]
    [InlineData("010.0.0.1", "10.0.0.1")]
    [InlineData("10.0.0.09", "10.0.0.9")]
    [InlineData("10.0.0.256", null)]
    [InlineData("10.0..1", null)]
    [InlineData("10.0.0.1.", null)]
    [InlineData("10.0.0.1\0", null)]
    [InlineData("10.0.0.+1", null)]
    [InlineData("0x7f.0.0.1", null)]
    [InlineData("127.1", null)]
    [InlineData("", null)]
    public void An_IPv4_address_is_four_decimal_numbers(string text, string? expected) =>
        Assert.Equal(expected, GoIp.ParseIPv4(text)?.ToString());

    [Theory]
    [InlineData("010.0.0.09", "10.0.0.9")]
    [InlineData("127.1", "127.0.0.1")]
    [InlineData("[fd00::1]", "fd00::1")]
    [InlineData("fe80::1%2", "fe80::1%2")]
    public void A_host_may_also_have_a_short_form_brackets_or_a_zone(string text, string expected)
    {
        Assert.True(GoIp.TryParseHost(text, out IPAddress? address));
        Assert.Equal(expected, address.ToString());
        Assert.Equal(address, GoIp.ParseHost(text));
    }

    [Theory]
    [InlineData("010.0.0.09", "10.0.0.9")]
    [InlineData("010.example", "010.example")]
    [InlineData("fd00::01", "fd00::01")]
    public void Only_an_IPv4_address_loses_its_leading_zeros(string host, string expected) =>
        Assert.Equal(expected, GoIp.WithoutLeadingZeros(host));

    [Fact]
    public void A_name_is_no_address() => Assert.False(GoIp.TryParseHost("web.example", out _));
}
