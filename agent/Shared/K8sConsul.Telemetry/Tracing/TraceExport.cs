using System.Diagnostics;
using System.Runtime.CompilerServices;
using OpenTelemetry;
using OpenTelemetry.Resources;
using OpenTelemetry.Trace;

namespace K8sConsul.Tracing;

/// <summary>Export of traces by OTLP, as the standard <c>OTEL_</c> environment variables want it.</summary>
public static class TraceExport
{
    private const string EndpointVariable = "OTEL_EXPORTER_OTLP_ENDPOINT";

    /// <summary>.NET's own spans for calls of <see cref="HttpClient"/>.</summary>
    private const string HttpSource = "System.Net.Http";

    /// <summary>Begins to export. What is left is sent when the result is disposed.</summary>
    /// <param name="program">The service's name, unless <c>OTEL_SERVICE_NAME</c> gives another.</param>
    /// <param name="instance">Which of several instances this is.</param>
    /// <param name="sources">Names of the program's sources.</param>
    /// <returns>Null when no endpoint is set.</returns>
    /// <exception cref="FormatException">A variable cannot be understood.</exception>
    public static IDisposable? Start(string program, string instance, params string[] sources) =>
        StartAt(Environment.GetEnvironmentVariable(EndpointVariable), program, instance, [.. sources, HttpSource]);

    /// <summary>Fails as the start of an export would. It builds an exporter without sources, which sends nothing.</summary>
    /// <param name="environment">Has the endpoint. The SDK reads its other variables from the process.</param>
    /// <exception cref="FormatException">A variable cannot be understood.</exception>
    public static void Check(Func<string, string?> environment) => StartAt(environment(EndpointVariable), "check", "check", [])?.Dispose();

    private static IDisposable? StartAt(string? endpoint, string program, string instance, string[] sources)
    {
        if (string.IsNullOrEmpty(endpoint))
        {
            return null;
        }

        if (!Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? address) || address.Scheme is not ("http" or "https"))
        {
            throw new FormatException($"{EndpointVariable} must be a URL such as http://collector:4317");
        }

        try
        {
            return Export(program, instance, sources);
        }
        catch (Exception failure) when (failure is ArgumentException or NotSupportedException or InvalidOperationException or IOException)
        {
            throw new FormatException($"an OTEL_ environment variable is invalid: {failure.Message}", failure);
        }
    }

    // Not inlined: programs that export nothing must not load the SDK.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TracerProvider Export(string program, string instance, string[] sources) => Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddService(program, serviceInstanceId: instance).AddTelemetrySdk().AddEnvironmentVariableDetector())
        .AddSource(sources)
        .AddProcessor(new OnlyCallsOfSpans())
        .AddOtlpExporter()
        .Build();

    /// <summary>A call that belongs to no span of the program, such as a watch of Kubernetes, is no trace of its own.</summary>
    private sealed class OnlyCallsOfSpans : BaseProcessor<Activity>
    {
        public override void OnEnd(Activity data)
        {
            if (data.ParentSpanId == default && data.Source.Name == HttpSource)
            {
                data.ActivityTraceFlags &= ~ActivityTraceFlags.Recorded;
            }
        }
    }
}
