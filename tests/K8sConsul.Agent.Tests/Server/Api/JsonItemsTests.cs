using System.Buffers;
using K8sConsul.Api.Json;
using K8sConsul.Contracts.GoJson;

namespace K8sConsul.Api.Tests;

public sealed class JsonItemsTests
{
    public static TheoryData<int> Seeds => [.. Enumerable.Range(2, 11)];

    /// <summary>The document has several lists of random lengths, also lists within lists, and text between and after them.</summary>
    [Theory]
    [SearchedData(1)]
    [MemberData(nameof(Seeds))]
    public async Task A_body_that_is_encoded_in_pieces_equals_one_that_is_encoded_at_once(int seed)
    {
        var random = new Random(seed);
        bool pretty = seed % 2 == 0;
        int[][] lists = [.. Enumerable.Range(0, 4).Select(_ => Enumerable.Range(0, random.Next(6)).Select(_ => random.Next(200)).ToArray())];
        string text = new('x', 500);
        var expected = new ArrayBufferWriter<byte>();
        var plain = new GoJsonWriter(expected, pretty);
        Write(plain);
        plain.EndDocument();

        using ApiResponse streamed = ApiResponse.Json(Request(pretty), Write);
        using var sent = new MemoryStream();
        bool fits = streamed.TryGetBody(random.Next(400_000), out ReadOnlyMemory<byte> peeked);
        Assert.Equal(fits ? expected.WrittenCount : 0, peeked.Length);
        await streamed.WriteBodyAsync(sent, TestContext.Current.CancellationToken);
        using ApiResponse whole = ApiResponse.Json(Request(pretty), Write);

        Assert.True(expected.WrittenSpan.SequenceEqual(sent.ToArray()));
        Assert.True(expected.WrittenSpan.SequenceEqual(whole.Body.Span));

        void Write(GoJsonWriter json)
        {
            json.BeginObject();
            foreach (int[] list in lists)
            {
                json.Name("List"u8);
                RecordJson.WriteList(json, list, (json, count) =>
                    RecordJson.WriteList(json, Enumerable.Repeat(text, count).ToList(), static (json, item) => json.String(item)));
            }

            json.Name("End"u8);
            json.Bool(true);
            json.EndObject();
        }
    }

    [Fact]
    public async Task A_long_list_never_holds_more_than_a_piece()
    {
        string text = new('x', 1000);
        using ApiResponse response = ApiResponse.Json(Request(pretty: false), json =>
        {
            json.BeginArray();
            json.Items(Enumerable.Range(0, 20_000).Where(static _ => true), (json, _) => json.String(text));
            json.EndArray();
        });
        long sent = 0;

        await response.WriteBodyAsync(
            new Memory.PieceSink((piece, _) =>
            {
                sent += piece.Length;
                Assert.InRange(response.HeldBytes, 0, 70_000);
                return ValueTask.CompletedTask;
            }),
            TestContext.Current.CancellationToken);

        Assert.Equal((20_000 * 1003) + 1, sent);
    }

    private static ApiRequest Request(bool pretty) => new() { Method = "GET", Path = "/", Pretty = pretty, Source = new("n", "dc1", "") };
}
