using System.Text;
using K8sConsul.Proxy.Http1;

namespace K8sConsul.Proxy.Tests;

public sealed class KeepAliveHeaderTests
{
    [Theory]
    [InlineData("timeout=5", 3.75)]
    [InlineData("timeout=2, max=100", 1)]
    [InlineData("max=100,  Timeout=60", 45)]
    [InlineData("timeout=99999999999", 60)]
    [InlineData("timeout=1", 0)]
    [InlineData("timeout=0", 0)]
    [InlineData("timeout=-5", 0)]
    [InlineData("timeout=5s", 0)]
    [InlineData("timeout=", 0)]
    [InlineData("idle-timeout=5", 0)]
    [InlineData("300", 0)]
    [InlineData("", 0)]
    public void A_connection_is_given_up_before_the_announced_timeout(string value, double idleSeconds)
    {
        int announced = KeepAliveHeader.TimeoutSecondsOf(Encoding.ASCII.GetBytes(value));

        Assert.Equal(TimeSpan.FromSeconds(idleSeconds), KeepAliveHeader.IdleTimeoutFor(announced));
    }
}
