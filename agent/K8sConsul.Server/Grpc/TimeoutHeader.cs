using System.Globalization;

namespace K8sConsul.Grpc;

/// <summary>Adds <c>grpc-timeout</c> to each call. Grpc.Net.Client sends that header only for a deadline on the system's clock.</summary>
internal sealed class TimeoutHeader(TimeSpan timeout, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>The specification allows eight digits.</summary>
    private const long ValueMax = 99_999_999;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        long milliseconds = (long)Math.Ceiling(timeout.TotalMilliseconds);
        string value = milliseconds <= ValueMax
            ? string.Create(CultureInfo.InvariantCulture, $"{milliseconds}m")
            : string.Create(CultureInfo.InvariantCulture, $"{(long)Math.Ceiling(timeout.TotalSeconds)}S");
        request.Headers.TryAddWithoutValidation("grpc-timeout", value);
        return base.SendAsync(request, cancellationToken);
    }
}
