namespace K8sConsul.Logging;

/// <summary>
/// The IDs of the log events that code refers to, such as the agent's count of failures. All other events have their number in their
/// attribute. A test checks that no two events of the agent have the same ID.
/// </summary>
public static class LogEvents
{
    public const int LoopFailed = 180;
    public const int ItemFailed = 183;
    public const int AcceptFailed = 190;
    public const int SnapshotFailed = 1004;
    public const int SnapshotSendFailed = 1005;
    public const int SnapshotReceiveFailed = 1006;
    public const int HashiCorpRpcRejected = 1146;
    public const int DatacenterCallFailed = 1151;
    public const int SigningBrokenOff = 1152;
    public const int SigningRefused = 1153;
    public const int RpcWithoutCertificate = 1155;
    public const int SessionExpiryFailed = 1202;
    public const int MemberReconcileFailed = 1218;
    public const int LeaderDutyFailed = 1233;
    public const int AclSetupFailed = 1241;
    public const int IdentityProviderFailed = 1245;
    public const int ExternalCheckFailed = 1353;
    public const int KnownFormatsNotStored = 1382;
    public const int RaftMessagesRefused = 1401;
    public const int ClusterIdNotStored = 1406;
    public const int ServerOfAnotherCluster = 1407;
    public const int DatacenterOfTwoClusters = 1408;
    public const int HttpRequestFailed = 2001;
    public const int MetricsPushFailed = 2401;
    public const int CoordinateUpdateFailed = 3012;
    public const int ServerMetadataFailed = 3072;
    public const int HashiCorpServerFound = 3086;
    public const int GossipSnapshotFailed = 3122;
    public const int FullSyncFailed = 6130;
    public const int PartialSyncFailed = 6131;
    public const int SyncBroken = 6140;
    public const int DataDirectoryFailed = 6203;
    public const int CheckBroken = 6310;
    public const int WatchScriptFailed = 6400;
    public const int WatchCallFailed = 6402;
    public const int WatchCallRefused = 6403;
    public const int WatchNotRun = 6405;
    public const int WatchReadFailed = 6406;
    public const int RemoteExecFailed = 6503;
    public const int ConnectionLimitExceeded = 7111;
    public const int PeerCertificateRefused = 7112;
    public const int AllRecursorsFailed = 8601;
    public const int RecursorFailed = 8611;
    public const int RecursorTimedOut = 8612;
    public const int DnsQueryLimitExceeded = 8621;
    public const int DnsUdpLookupFailed = 8622;
    public const int DnsReceiveFailed = 8624;
    public const int DnsQueryDropped = 8625;
    public const int DnsConnectionLimitExceeded = 8631;
    public const int DnsTcpLookupFailed = 8634;
}
