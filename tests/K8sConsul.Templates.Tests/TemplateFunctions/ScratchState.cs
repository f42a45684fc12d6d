namespace K8sConsul.Template.Functions.Tests;

/// <summary>The state of one execution, with only a scratch.</summary>
internal sealed class ScratchState : IScratchHolder
{
    public Scratch Scratch { get; } = new();
}
