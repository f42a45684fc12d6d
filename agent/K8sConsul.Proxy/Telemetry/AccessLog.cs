using System.Text;
using System.Threading.Channels;
using K8sConsul.Mesh;

namespace K8sConsul.Proxy.Telemetry;

/// <summary>Writes access logs off the request path. A slow output loses lines, which are counted, and delays no request.</summary>
internal sealed class AccessLog : IAsyncDisposable
{
    private const int QueuedLinesMax = 8192;
    private const int BatchCharactersMax = 32 * 1024;

    private readonly Channel<(AccessLogsConfig Sink, string Text)> _lines =
        Channel.CreateBounded<(AccessLogsConfig, string)>(QueuedLinesMax);
    private readonly ProxyRuntime _runtime;
    private readonly Task _writing;

    public AccessLog(ProxyRuntime runtime)
    {
        _runtime = runtime;
        _writing = WriteAllAsync();
    }

    public void Write(AccessLogConfig config, AccessRecord record)
    {
        if (!_lines.Writer.TryWrite((config.Settings, config.Format(record))))
        {
            _runtime.Metrics.DroppedAccessLogs.Inc();
        }
    }

    public async ValueTask DisposeAsync()
    {
        _lines.Writer.TryComplete();
        await _writing;
    }

    private async Task WriteAllAsync()
    {
        bool isFailing = false;
        await foreach ((AccessLogsConfig sink, string first) in _lines.Reader.ReadAllAsync())
        {
            var batch = new StringBuilder(first);
            int count = 1;
            for (; batch.Length < BatchCharactersMax && _lines.Reader.TryPeek(out var next) && next.Sink == sink; count++)
            {
                batch.Append((await _lines.Reader.ReadAsync()).Text);
            }

            try
            {
                // A file is opened for each batch, so it can be rotated without a signal.
                byte[] bytes = Encoding.UTF8.GetBytes(batch.ToString());
                await (sink.Type == "file"
                    ? File.AppendAllBytesAsync(sink.Path, bytes)
                    : (sink.Type == "stderr" ? _runtime.ErrorOutput : _runtime.Output).WriteAsync(bytes).AsTask());
                isFailing = false;
            }
            catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or ArgumentException)
            {
                _runtime.Metrics.DroppedAccessLogs.Inc(count);
                if (!isFailing)
                {
                    _runtime.Logger.AccessLogFailed(failure.Message);
                }

                isFailing = true;
            }
        }
    }
}
