using System.Globalization;
using K8sConsul.Contracts.Client;
using K8sConsul.Go;

namespace K8sConsul.Contracts.Api;

/// <summary><c>/v1/operator/migration</c>: the steps of <c>consul migrate switch</c>.</summary>
internal static class MigrationApi
{
    private const string Root = "/v1/operator/migration/";

    /// <summary>Holds writes, unless the stage has ended. The hold is the next stage.</summary>
    public static ConsulRequest<Nothing> Hold(ulong stage, TimeSpan timeout) =>
        ApiRequest.Put(Root + "hold").With("stage", TextOf(stage)).With("timeout", GoDuration.Format(timeout));

    public static ConsulRequest<Nothing> Release(ulong hold) =>
        new ConsulRequest<Nothing>("DELETE", Root + "hold", ApiRequest.ReadNothing).With("stage", TextOf(hold));

    /// <param name="hold">The number of the stage in which writes are held.</param>
    /// <param name="sourceIndex">That of the snapshot which was copied.</param>
    /// <param name="body">JSON that names the sessions of the copy which must end first.</param>
    public static ConsulRequest<Nothing> Commit(ulong hold, ulong sourceIndex, byte[] body) =>
        new ConsulRequest<Nothing>("PUT", Root + "commit", ApiRequest.ReadNothing) { Body = body }
            .With("stage", TextOf(hold))
            .With("source-index", TextOf(sourceIndex));

    /// <summary>A snapshot of our servers' own state, also while they relay.</summary>
    public static ConsulStreamRequest Save() => new("GET", Root + "state");

    public static ConsulStreamRequest Restore(ulong hold, Stream archive)
    {
        var request = new ConsulStreamRequest("PUT", Root + "state") { Body = archive };
        request.Query.Add("stage", TextOf(hold));
        return request;
    }

    private static string TextOf(ulong number) => number.ToString(CultureInfo.InvariantCulture);
}
