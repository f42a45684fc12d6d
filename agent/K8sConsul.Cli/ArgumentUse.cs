namespace K8sConsul.Cli;

/// <summary>What a command does with the arguments that follow its flags. It decides which mistakes are worth a warning.</summary>
internal enum ArgumentUse
{
    /// <summary>It reads or refuses them. One that is spelled like one of its flags is probably misplaced.</summary>
    Values,

    /// <summary>It accepts and ignores them, as Consul's command does.</summary>
    Ignored,

    /// <summary>They are another program with its own flags.</summary>
    CommandLine,
}
