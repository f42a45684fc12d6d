using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests;

public sealed class EndPointsTests
{
    [Fact]
    public void An_address_with_leading_zeros_is_decimal()
    {
        Assert.Equal("192.168.1.10:80", EndPoints.Dial("192.168.001.010", 80).ToString());
        Assert.Equal("127.0.0.10:80", EndPoints.Bind("127.000.000.010", 80).ToString());
    }
}
