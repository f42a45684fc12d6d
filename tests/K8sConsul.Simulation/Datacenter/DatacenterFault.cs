namespace K8sConsul.Simulation.Datacenter;

/// <summary>What can go wrong in a datacenter. Each fault is repaired after a time that the seed draws.</summary>
internal enum DatacenterFault
{
    /// <summary>Some client agents stop in good order, and are back within their grace if they have one.</summary>
    RestartAgents,

    /// <summary>Some machines stop, are killed or lose their power, and start again in any order. A few lose their data.</summary>
    RestartMachines,

    /// <summary>All servers are down at the same time.</summary>
    RestartServers,

    /// <summary>All machines, also a stray server, lose their power and boot in any order.</summary>
    PowerFailure,

    /// <summary>Most client machines crash together.</summary>
    ManyFail,

    /// <summary>A client machine crashes for long, and somebody may run a force-leave.</summary>
    LongCrash,

    /// <summary>All servers lose their data.</summary>
    Rebuild,
    SlowDisk,
    LargeMessagesLost,

    /// <summary>One machine can reach no other.</summary>
    Isolation,
    ApplicationFails,

    /// <summary>A server's process stands still while its clock goes on, as when its virtual machine is suspended.</summary>
    Pause,
}
