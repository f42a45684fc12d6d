using System.Text;
using K8sConsul.Proxy.Transport;

namespace K8sConsul.Proxy.Tests.Cost;

public sealed class ByteBufferTests
{
    [Theory]
    [InlineData("", "head")]
    [InlineData("queued ", "head")]
    [InlineData("queued", "")]
    public void Moved_bytes_follow_the_earlier_ones_and_share_nothing_with_their_source(string earlier, string moved)
    {
        var target = new ByteBuffer();
        var source = new ByteBuffer();
        target.Append(earlier);
        source.Append(moved);

        target.MoveFrom(source);
        source.Append("next");

        Assert.Equal(earlier + moved, Encoding.ASCII.GetString(target.Span));
        Assert.Equal("next", Encoding.ASCII.GetString(source.Span));
    }
}
