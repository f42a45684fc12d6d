namespace K8sConsul.Operator.Planning;

[Flags]
internal enum Workloads
{
    None = 0,
    Servers = 1,
    Agents = 2,
    All = Servers | Agents,
}
