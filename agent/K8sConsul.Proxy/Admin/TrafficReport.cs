using System.Globalization;
using System.Text;
using K8sConsul.Proxy.Telemetry;

namespace K8sConsul.Proxy.Admin;

/// <summary>Sums up traffic from the text of the metrics, so that the status agrees with them and costs requests nothing.</summary>
internal static class TrafficReport
{
    private const string Requests = ProxyMetrics.Prefix + "requests_total";
    private const string FailedRequests = ProxyMetrics.Prefix + "failed_requests_total";
    private const string Durations = ProxyMetrics.Prefix + "request_duration_seconds_bucket";
    private const string OpenConnections = ProxyMetrics.Prefix + "tcp_open_connections";

    public static async Task<List<TrafficStatus>> BuildAsync(ProxyMetrics metrics, CancellationToken cancellationToken)
    {
        using var text = new MemoryStream();
        await metrics.WriteAsync(text, cancellationToken);
        return Build(Encoding.UTF8.GetString(text.GetBuffer(), 0, (int)text.Length));
    }

    public static List<TrafficStatus> Build(string metrics) =>
    [
        .. metrics.Split('\n')
            .Where(static line => line.Split('{', 2) is [Requests or FailedRequests or Durations or OpenConnections, _])
            .Select(Sample.Parse)
            .GroupBy(static sample => (Direction: sample["direction"], Source: sample["source"], Destination: sample["destination"]))
            .OrderBy(static pair => pair.Key.ToString(), StringComparer.Ordinal)
            .Select(static pair => new TrafficStatus
            {
                Direction = pair.Key.Direction,
                Source = pair.Key.Source,
                Destination = pair.Key.Destination,
                Requests = pair.Where(static sample => sample.Name == Requests).Sum(static sample => sample.Value),
                FailedRequests = pair.Where(static sample => sample.Name == FailedRequests).Sum(static sample => sample.Value),
                OpenConnections = pair.Where(static sample => sample.Name == OpenConnections).Sum(static sample => sample.Value),
                Latency =
                [
                    .. from sample in pair
                       where sample.Name == Durations && sample["le"] != "+Inf"
                       let seconds = double.Parse(sample["le"], CultureInfo.InvariantCulture)
                       select new LatencyBucket { Seconds = seconds, Count = sample.Value },
                ],
            }),
    ];

    private sealed record Sample(string Name, Dictionary<string, string> Labels, long Value)
    {
        public string this[string label] => Labels.GetValueOrDefault(label, string.Empty);

        /// <param name="line"><c>name{label="value",...} number</c>, as this process wrote it.</param>
        public static Sample Parse(string line)
        {
            int open = line.IndexOf('{', StringComparison.Ordinal);
            int close = line.LastIndexOf('}');
            var labels = new Dictionary<string, string>(StringComparer.Ordinal);
            int position = open + 1;
            while (position < close)
            {
                int equals = line.IndexOf('=', position);
                string label = line[position..equals];
                var value = new StringBuilder();
                for (position = equals + 2; line[position] != '"'; position++)
                {
                    if (line[position] == '\\')
                    {
                        position++;
                        value.Append(line[position] == 'n' ? '\n' : line[position]);
                    }
                    else
                    {
                        value.Append(line[position]);
                    }
                }

                labels[label] = value.ToString();

                // The closing quote and the comma.
                position += 2;
            }

            return new Sample(line[..open], labels, (long)double.Parse(line.AsSpan(close + 1), CultureInfo.InvariantCulture));
        }
    }
}
