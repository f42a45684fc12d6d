using System.Text;
using K8sConsul.Mesh;
using K8sConsul.Proxy.Serving;

namespace K8sConsul.Proxy.Tests.Edge;

public sealed class ForwardedClaimsTests
{
    private static readonly AddressRanges _trusted = AddressRanges.Parse(["10.0.0.0/8", "fd00::/8"]);

    [Theory]
    [InlineData("1.2.3.4", "1.2.3.4:0")]
    [InlineData("6.6.6.6, 10.9.9.9, 1.2.3.4,\t10.0.0.1", "1.2.3.4:0 10.0.0.1:0")]
    [InlineData("10.0.0.2, 10.0.0.1", "10.0.0.2:0 10.0.0.1:0")]
    [InlineData("6.6.6.6, 1.2.3.4:5678", "1.2.3.4:5678")]
    [InlineData("[2001:db8::1]:80, fd00::1", "[2001:db8::1]:80 [fd00::1]:0")]
    [InlineData("1.2.3.4, ::ffff:10.0.0.1", "1.2.3.4:0 10.0.0.1:0")]
    [InlineData("1.2.3.4, unknown, 10.0.0.1", "? 10.0.0.1:0")]
    [InlineData("1.2.3.4,", "?")]
    [InlineData("fd00::1%eth0", "?")]
    [InlineData("1.2.3.4, 012.0.0.1", "?")]
    [InlineData("1.2.3.4, 10.1:80", "?")]
    [InlineData("", "?")]
    public void The_client_is_the_last_address_that_is_not_trusted(string header, string hops) =>
        Assert.Equal(hops, string.Join(' ', ForwardedClaims.Hops(header, _trusted).Select(hop => hop?.ToString() ?? "?")));

    [Fact]
    public void A_long_list_is_not_read_to_its_start() =>
        Assert.Equal(ForwardedClaims.HopsMax, ForwardedClaims.Hops(string.Join(',', Enumerable.Repeat("10.0.0.1", 5000)), _trusted).Count);

    [Theory]
    [InlineData("HTTPS", true)]
    [InlineData("wss", true)]
    [InlineData("https, http", false)]
    [InlineData("https,ftp", null)]
    [InlineData(null, null)]
    public void The_last_scheme_counts(string? header, bool? isHttps) => Assert.Equal(isHttps, ForwardedClaims.IsHttps(header));

    [Theory]
    [InlineData("a.test", true, 443)]
    [InlineData("a.test:", false, 80)]
    [InlineData("[::1]", false, 80)]
    [InlineData("[::1]:8443", true, 8443)]
    [InlineData("a.test:70000", true, 443)]
    public void The_port_is_that_of_the_host_or_of_the_scheme(string host, bool isHttps, int port) =>
        Assert.Equal(port, ForwardedClaims.PortOf(Encoding.ASCII.GetBytes(host), isHttps));
}
