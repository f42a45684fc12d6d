using Microsoft.Extensions.Logging;

namespace K8sConsul.Chart.Tests;

/// <summary>Sends all categories to one logger.</summary>
internal sealed class LogProvider(ILogger logger) : ILoggerProvider
{
    public ILogger CreateLogger(string categoryName) => logger;

    public void Dispose()
    {
    }
}
