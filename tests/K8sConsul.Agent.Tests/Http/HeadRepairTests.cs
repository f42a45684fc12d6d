using System.Buffers;
using System.Text;
using K8sConsul.Agent.Http;

namespace K8sConsul.Agent.Tests.Http;

/// <summary>What Kestrel gets to see of a head. Each character of a text stands for one byte.</summary>
public sealed class HeadRepairTests
{
    private const string Empty = "Content-Length: 0\r\nConnection: close\r\n\r\n";

    [Theory]
    [InlineData("PUT /a HTTP/1.0\r\n\r\n", "PUT /a HTTP/1.0\r\n" + Empty)]
    [InlineData("POST /a HTTP/1.0\nHost: a\n\n", "POST /a HTTP/1.0\nHost: a\n" + Empty)]
    [InlineData("PUT /a HTTP/1.0\r\nX: Content-Length: 1\r\n\r\n", "PUT /a HTTP/1.0\r\nX: Content-Length: 1\r\n" + Empty)]
    [InlineData("PUT /a HTTP/1.0\r\n\r\nContent-Length: 1\r\n\r\n", "PUT /a HTTP/1.0\r\n" + Empty + "Content-Length: 1\r\n\r\n")]
    [InlineData("GET /\u0080?a=\u00c3\u00b6%20 HTTP/1.1\r\nX: \u00ff\r\n\r\n", "GET /%80?a=%C3%B6%20 HTTP/1.1\r\nX: \u00ff\r\n\r\n")]
    [InlineData("PUT /\u00ff HTTP/1.0\r\nHost: a\r\n\r\n", "PUT /%FF HTTP/1.0\r\nHost: a\r\n" + Empty)]
    [InlineData("G\u00ffT /\u00ff HTTP/1.\u00ff\r\n\r\n", "G\u00ffT /%FF HTTP/1.\u00ff\r\n\r\n")]
    public void A_head_is_repaired_alike_wherever_it_is_split(string head, string expected) =>
        Assert.All(Enumerable.Range(1, head.Length), size => Assert.Equal(expected, Pass(head, size)));

    [Theory]
    [InlineData("PUT /a HTTP/1.1\r\nHost: a\r\n\r\n")]
    [InlineData("GET /a HTTP/1.0\r\n\r\n")]
    [InlineData("PUT /a HTTP/1.0\r\ncontent-LENGTH:4\r\n\r\n\r\n\r\n")]
    [InlineData("PUT /a HTTP/1.0\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n")]
    [InlineData("PUT /a HTTP/1.1\r\nContent-Length: 30\r\n\r\nPUT /\u00ff HTTP/1.0\r\n\r\n")]
    [InlineData("\u00ff\r\n")]
    [InlineData("GET /\u00ff\r\n")]
    public void Other_heads_and_all_bodies_stay_as_they_are(string head) =>
        Assert.All(Enumerable.Range(1, head.Length), size => Assert.Equal(head, Pass(head, size)));

    [Fact]
    public void An_ordinary_head_costs_no_memory()
    {
        var head = new ReadOnlySequence<byte>("PUT /v1/kv/a HTTP/1.0\r\nHost: a\r\nContent-Length: 1\r\n\r\na"u8.ToArray());
        var repair = new HeadRepair();
        Assert.Null(repair.FindReplacement(head, out _));

        Assert.Equal(0, Allocations.Of(() =>
        {
            repair.BeginHead();
            repair.FindReplacement(head, out _);
        }));
    }

    [Fact]
    public void The_target_of_HTTP_2_gets_the_same_encoding() =>
        Assert.Equal("/a?note=gr%C3%B6%C3%9Fe", HeadRepair.EncodeTarget(Encoding.Latin1.GetString("/a?note=größe"u8)));

    /// <summary>The text arrives in pieces of this size. Like Kestrel, the reader takes all complete lines.</summary>
    private static string Pass(string text, int size)
    {
        var repair = new HeadRepair();
        List<byte> seen = [];
        List<byte> waiting = [];
        foreach (byte[] piece in Encoding.Latin1.GetBytes(text).Chunk(size))
        {
            waiting.AddRange(piece);
            while (repair.FindReplacement(new ReadOnlySequence<byte>([.. waiting]), out long length) is { } replacement)
            {
                seen.AddRange(replacement);
                waiting.RemoveRange(0, (int)length);
            }

            int lines = waiting.LastIndexOf((byte)'\n') + 1;
            seen.AddRange(waiting[..lines]);
            waiting.RemoveRange(0, lines);
        }

        return Encoding.Latin1.GetString([.. seen, .. waiting]);
    }
}
