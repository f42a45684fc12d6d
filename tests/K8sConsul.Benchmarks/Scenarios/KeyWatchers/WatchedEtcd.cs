using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Grpc.Core;
using Grpc.Net.Client;
using K8sConsul.Benchmarks.Contestants;

namespace K8sConsul.Benchmarks.Scenarios.KeyWatchers;

/// <summary>Watchers of a prefix at one member of etcd. They and the measured write use its own protocol, gRPC.</summary>
/// <remarks>The numbers of the fields are those of etcd's <c>rpc.proto</c>. Each length is below 128, and so takes one byte.</remarks>
internal sealed class WatchedEtcd : IWatchedStore, IDisposable
{
    /// <summary>The default of etcd's <c>--max-txn-ops</c>.</summary>
    private const int OperationsMax = 128;

    private static readonly Marshaller<byte[]> _bytes = Marshallers.Create<byte[]>(static bytes => bytes, static bytes => bytes);
    private static readonly Method<byte[], byte[]> _put = new(MethodType.Unary, "etcdserverpb.KV", "Put", _bytes, _bytes);
    private static readonly Method<byte[], byte[]> _watch = new(MethodType.DuplexStreaming, "etcdserverpb.Watch", "Watch", _bytes, _bytes);

    private readonly List<GrpcChannel> _channels = [];
    private readonly List<AsyncDuplexStreamingCall<byte[], byte[]>> _watchers = [];
    private readonly EtcdCluster _cluster;
    private readonly string _prefix;
    private readonly CallInvoker _writer;

    public WatchedEtcd(EtcdCluster cluster, string prefix)
    {
        _cluster = cluster;
        _prefix = prefix;
        Address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{cluster.LeaderPort()}");
        _writer = Connect();
    }

    public string Address { get; }

    public double CpuMs => _cluster.CpuMs;

    /// <summary>Stores the keys through etcd's JSON gateway, and then creates the watchers.</summary>
    public async Task StartAsync(int keys)
    {
        using var http = new HttpClient();
        foreach (int[] batch in Enumerable.Range(0, keys).Chunk(OperationsMax))
        {
            JsonNode[] puts =
            [
                .. batch.Select(number => new JsonObject
                {
                    ["requestPut"] = new JsonObject
                    {
                        ["key"] = Convert.ToBase64String(KeyOf(number)),
                        ["value"] = WatchMeter.ValueOf(number),
                    },
                }),
            ];
            using var content = new StringContent(new JsonObject { ["success"] = new JsonArray(puts) }.ToJsonString());
            using HttpResponseMessage response = await http.PostAsync($"http://{Address}/v3/kv/txn", content, CancellationToken.None);
            response.EnsureSuccessStatusCode();
        }

        // A WatchCreateRequest for the range from "prefix/" up to "prefix0".
        byte[] prefix = Encoding.ASCII.GetBytes(_prefix);
        byte[] create = Field(1, [.. Field(1, [.. prefix, (byte)'/']), .. Field(2, [.. prefix, (byte)'0'])]);
        for (int i = 0; i < WatchMeter.Watchers; i++)
        {
            AsyncDuplexStreamingCall<byte[], byte[]> call = Connect().AsyncDuplexStreamingCall(_watch, host: null, default);
            _watchers.Add(call);
            await call.RequestStream.WriteAsync(create, CancellationToken.None);
            await ReceiveAsync(call);
        }
    }

    public async Task ChangeAsync(int number)
    {
        byte[] value = Encoding.ASCII.GetBytes(number.ToString(CultureInfo.InvariantCulture).PadLeft(WatchMeter.ValueBytes, 'c'));
        byte[] request = [.. Field(1, KeyOf(0)), .. Field(2, value)];
        using AsyncUnaryCall<byte[]> put = _writer.AsyncUnaryCall(_put, host: null, default, request);
        await put.ResponseAsync;
        byte[][] events = await Task.WhenAll(_watchers.Select(ReceiveAsync));
        if (!Array.TrueForAll(events, message => message.AsSpan().IndexOf(value) >= 0))
        {
            throw new BenchmarkException("a watcher of etcd did not get the new value");
        }
    }

    public void Dispose()
    {
        _watchers.ForEach(static call => call.Dispose());
        _channels.ForEach(static channel => channel.Dispose());
    }

    private static byte[] Field(int number, byte[] bytes) => [(byte)((number << 3) | 2), (byte)bytes.Length, .. bytes];

    private static async Task<byte[]> ReceiveAsync(AsyncDuplexStreamingCall<byte[], byte[]> call)
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        return await call.ResponseStream.MoveNext(timeout.Token)
            ? call.ResponseStream.Current
            : throw new BenchmarkException("etcd has ended a watch");
    }

    private byte[] KeyOf(int number) => Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{_prefix}/{number:D8}"));

    private CallInvoker Connect()
    {
        var channel = GrpcChannel.ForAddress("http://" + Address);
        _channels.Add(channel);
        return channel.CreateCallInvoker();
    }
}
