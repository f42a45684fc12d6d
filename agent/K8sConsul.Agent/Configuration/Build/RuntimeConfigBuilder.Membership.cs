using K8sConsul.Go;
using K8sConsul.Mesh;

namespace K8sConsul.Agent.Configuration;

/// <summary>Settings of cluster membership that depend on the agent's role.</summary>
internal sealed partial class RuntimeConfigBuilder
{
    private static readonly TimeSpan _rejoinAgeMin = TimeSpan.FromHours(6);

    private bool ReadReplica(bool bootstrap)
    {
        bool wanted = _settings.Flag("read_replica") ?? Flag("non_voting_server");
        if (wanted && (!Flag("server") || bootstrap || _devMode))
        {
            _warnings.Add("read_replica has no effect on a client agent, or on a server in bootstrap or development mode");
            return false;
        }

        return wanted;
    }

    private TimeSpan RejoinAgeMax()
    {
        TimeSpan age = OptionalDuration("server_rejoin_age_max");
        if (age != TimeSpan.Zero && age < _rejoinAgeMin)
        {
            Mistakes.Add(
                $"server_rejoin_age_max: duration '{GoDuration.Format(age)}' cannot be less than: {GoDuration.Format(_rejoinAgeMin)}");
        }

        return age;
    }

    private FormatVersion? FormatVersionMax()
    {
        if (_settings.Integer("max_format_version") is not { } version)
        {
            return null;
        }

        // The leader needs the lower versions for its own work, such as the CA.
        if (version < (long)FormatVersions.Unstated)
        {
            Mistakes.Add($"max_format_version: {version} cannot be less than: {FormatVersions.Unstated.ToNumber()}");
        }
        else if (!Flag("server"))
        {
            _warnings.Add("max_format_version has no effect on a client agent");
        }

        return (FormatVersion)Clamped(version);
    }

    private string JoinAddress()
    {
        string host = Text("join_address");
        if (host.Length > 0 && !HostText.IsValid(host))
        {
            Mistakes.Add($"join_address: {GoText.Quote(host)} is not a DNS name or an IP address without a port");
        }
        else if (host.Length > 0 && !Flag("server"))
        {
            _warnings.Add("join_address has no effect on a client agent");
        }

        return host;
    }

    private TimeSpan AdvertiseReconnectTimeout()
    {
        TimeSpan timeout = OptionalDuration("advertise_reconnect_timeout");
        if (timeout < TimeSpan.Zero || (timeout > TimeSpan.Zero && Flag("server")))
        {
            _warnings.Add("advertise_reconnect_timeout has no effect on a server, or when it is negative");
            return TimeSpan.Zero;
        }

        return timeout;
    }

    private TimeSpan OptionalDuration(string key) => Text(key).Length == 0 ? TimeSpan.Zero : Duration(key);
}
