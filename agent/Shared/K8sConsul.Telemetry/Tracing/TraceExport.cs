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
        Environment.GetEnvironmentVariable(EndpointVariable) is not { Length: > 0 } endpoint ? null
        : Uri.TryCreate(endpoint, UriKind.Absolute, out Uri? address) && address.Scheme is "http" or "https" ? Export(program, instance, sources)
        : throw new FormatException($"{EndpointVariable} must be a URL such as http://collector:4317");

    // Not inlined: programs that export nothing must not load the SDK.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static TracerProvider Export(string program, string instance, string[] sources) => Sdk.CreateTracerProviderBuilder()
        .SetResourceBuilder(ResourceBuilder.CreateEmpty().AddService(program, serviceInstanceId: instance).AddTelemetrySdk().AddEnvironmentVariableDetector())
        .AddSource([.. sources, HttpSource])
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
