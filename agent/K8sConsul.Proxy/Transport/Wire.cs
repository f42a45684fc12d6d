namespace K8sConsul.Proxy.Transport;

/// <summary>A connection that one loop serves by polling: its input, output and timeouts, and the signal that all of them wake.</summary>
internal sealed class Wire : IDisposable
{
    private static readonly TimeSpan _linger = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan _sendTimeout = TimeSpan.FromHours(1);

    public Wire(Link link, TimeProvider time)
    {
        Link = link;
        Time = time;
        Input = new InputBuffer(link.Stream, Signal, link.WaitsWithoutBuffer) { Brake = link.Brake };
        Output = new OutputQueue(link, Signal);
        Alarm = new Alarm(time, Signal);
    }

    public Link Link { get; }

    public TimeProvider Time { get; }

    public Signal Signal { get; } = new();

    public InputBuffer Input { get; }

    public OutputQueue Output { get; }

    public Alarm Alarm { get; }

    /// <summary>Sends what is queued, closes the sending half, and gives the peer a moment to close too.</summary>
    /// <remarks>Closing with unread input sends a reset, which can overtake the last response (RFC 9112 §9.6).</remarks>
    public async Task CloseAsync(CancellationToken abort)
    {
        Output.Complete();
        Output.Flush();
        long since = Time.GetTimestamp();
        bool isSent = false;
        while (!abort.IsCancellationRequested && Input.Failure is null)
        {
            if (!isSent && Output.IsSent)
            {
                isSent = true;
                since = Time.GetTimestamp();
            }

            if ((isSent && Input.HasEnded) || Alarm.HasPassed(since, isSent ? _linger : _sendTimeout))
            {
                return;
            }

            Input.Consume(Input.Length);
            if (Input.Fill())
            {
                Signal.Wake();
            }

            await Signal.WaitAsync();
        }
    }

    public void Dispose()
    {
        Alarm.Dispose();
        Input.Dispose();
    }
}
