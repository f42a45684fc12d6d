using System.Diagnostics;
using K8sConsul.Clustering.Sync;
using K8sConsul.Logging;
using Microsoft.Extensions.Logging;

namespace K8sConsul.Agent.Local;

/// <summary>Texts and fields as Consul logs them: people search for these lines.</summary>
internal sealed partial class SyncLog(ILogger logger) : ISyncLog
{
    public void Written(SyncWrite write, string id)
    {
        switch (write)
        {
            case SyncWrite.Node:
                LogSyncedNode(logger);
                break;
            case SyncWrite.Service:
                LogSyncedService(logger, id);
                break;
            case SyncWrite.Check:
                LogSyncedCheck(logger, id);
                break;
            case SyncWrite.ServiceRemoval:
                LogDeregisteredService(logger, id);
                break;
            case SyncWrite.CheckRemoval:
                LogDeregisteredCheck(logger, id);
                break;
            default:
                throw new UnreachableException(write.ToString());
        }
    }

    public void Denied(SyncWrite write, string id)
    {
        switch (write)
        {
            case SyncWrite.Node:
                LogNodeBlocked(logger, id);
                break;
            case SyncWrite.Service:
                LogServiceBlocked(logger, id);
                break;
            case SyncWrite.Check:
                LogCheckBlocked(logger, id);
                break;
            case SyncWrite.ServiceRemoval:
                LogServiceDeregistrationBlocked(logger, id);
                break;
            case SyncWrite.CheckRemoval:
                LogCheckDeregistrationBlocked(logger, id);
                break;
            default:
                throw new UnreachableException(write.ToString());
        }
    }

    public void Failed(SyncWrite write, string id, string error)
    {
        switch (write)
        {
            case SyncWrite.Node:
                LogNodeFailed(logger, error);
                break;
            case SyncWrite.Service:
                LogServiceFailed(logger, id, error);
                break;
            case SyncWrite.Check:
                LogCheckFailed(logger, id, error);
                break;
            case SyncWrite.ServiceRemoval:
                LogServiceDeregistrationFailed(logger, id, error);
                break;
            case SyncWrite.CheckRemoval:
                LogCheckDeregistrationFailed(logger, id, error);
                break;
            default:
                throw new UnreachableException(write.ToString());
        }
    }

    public void SyncFailed(SyncStep step, string error)
    {
        if (step == SyncStep.Full)
        {
            LogFullSyncFailed(logger, error);
        }
        else
        {
            LogChangesFailed(logger, error);
        }
    }

    [LoggerMessage(6100, LogLevel.Information, "Synced node info")]
    private static partial void LogSyncedNode(ILogger logger);

    [LoggerMessage(6101, LogLevel.Information, "Synced service: service={Service}")]
    private static partial void LogSyncedService(ILogger logger, string service);

    [LoggerMessage(6102, LogLevel.Information, "Synced check: check={Check}")]
    private static partial void LogSyncedCheck(ILogger logger, string check);

    [LoggerMessage(6103, LogLevel.Information, "Deregistered service: service={Service}")]
    private static partial void LogDeregisteredService(ILogger logger, string service);

    [LoggerMessage(6104, LogLevel.Information, "Deregistered check: check={Check}")]
    private static partial void LogDeregisteredCheck(ILogger logger, string check);

    [LoggerMessage(6110, LogLevel.Warning, "Node info update blocked by ACLs: node={Node}")]
    private static partial void LogNodeBlocked(ILogger logger, string node);

    [LoggerMessage(6111, LogLevel.Warning, "Service registration blocked by ACLs: service={Service}")]
    private static partial void LogServiceBlocked(ILogger logger, string service);

    [LoggerMessage(6112, LogLevel.Warning, "Check registration blocked by ACLs: check={Check}")]
    private static partial void LogCheckBlocked(ILogger logger, string check);

    [LoggerMessage(6113, LogLevel.Warning, "Service deregistration blocked by ACLs: service={Service}")]
    private static partial void LogServiceDeregistrationBlocked(ILogger logger, string service);

    [LoggerMessage(6114, LogLevel.Warning, "Check deregistration blocked by ACLs: check={Check}")]
    private static partial void LogCheckDeregistrationBlocked(ILogger logger, string check);

    [LoggerMessage(6120, LogLevel.Warning, "Syncing node info failed.: error=\"{Error}\"")]
    private static partial void LogNodeFailed(ILogger logger, string error);

    [LoggerMessage(6121, LogLevel.Warning, "Syncing service failed.: service={Service} error=\"{Error}\"")]
    private static partial void LogServiceFailed(ILogger logger, string service, string error);

    [LoggerMessage(6122, LogLevel.Warning, "Syncing check failed.: check={Check} error=\"{Error}\"")]
    private static partial void LogCheckFailed(ILogger logger, string check, string error);

    [LoggerMessage(6123, LogLevel.Warning, "Deregistering service failed.: service={Service} error=\"{Error}\"")]
    private static partial void LogServiceDeregistrationFailed(ILogger logger, string service, string error);

    [LoggerMessage(6124, LogLevel.Warning, "Deregistering check failed.: check={Check} error=\"{Error}\"")]
    private static partial void LogCheckDeregistrationFailed(ILogger logger, string check, string error);

    [LoggerMessage(EventId = LogEvents.FullSyncFailed, Level = LogLevel.Error, Message = "failed to sync remote state: error=\"{Error}\"")]
    private static partial void LogFullSyncFailed(ILogger logger, string error);

    [LoggerMessage(EventId = LogEvents.PartialSyncFailed, Level = LogLevel.Error, Message = "failed to sync changes: error=\"{Error}\"")]
    private static partial void LogChangesFailed(ILogger logger, string error);
}
