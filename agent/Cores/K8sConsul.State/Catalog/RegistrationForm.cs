using System.Buffers;
using K8sConsul.MessagePack;
using K8sConsul.State.Commands;
using K8sConsul.State.Records;

namespace K8sConsul.State.Snapshots;

/// <summary>The catalog as registrations: of each node, then of the node with each of its services and checks.</summary>
/// <remarks>
/// A record of a node with a NUL in its name may also stand under another node. Each record names its own node, so it restores to the
/// same state, and the bytes and their hash are those of 2.3.
/// </remarks>
internal sealed class RegistrationForm() : SnapshotForm(CommandType.Register)
{
    public override string Name => "catalog";

    public override IEnumerable<int> Write(ArrayBufferWriter<byte> buffer, Tables tables)
    {
        foreach (NodeRecord node in tables.All(Schema.Nodes))
        {
            new RegisterCommand { Node = node }.WriteBody(Begin(buffer));
            yield return buffer.WrittenCount;
            foreach (ServiceRecord service in tables.UnfilteredPrefix(Schema.Services, TableKey.Under(node.Node)))
            {
                new RegisterCommand { Node = node, Service = service }.WriteBody(Begin(buffer));
                yield return buffer.WrittenCount;
            }

            foreach (CheckRecord check in tables.UnfilteredPrefix(Schema.Checks, TableKey.Under(node.Node)))
            {
                new RegisterCommand { Node = node, Checks = [check] }.WriteBody(Begin(buffer));
                yield return buffer.WrittenCount;
            }
        }
    }

    public override bool TryWrite(ArrayBufferWriter<byte> buffer, TableEdits tables, object record)
    {
        RegisterCommand? registration = record switch
        {
            NodeRecord node => new RegisterCommand { Node = node },
            ServiceRecord service => new RegisterCommand { Node = NodeOf(service.Node), Service = service },
            CheckRecord check => new RegisterCommand { Node = NodeOf(check.Node), Checks = [check] },
            _ => null,
        };
        registration?.WriteBody(Begin(buffer));
        return registration is not null;

        NodeRecord NodeOf(string name) => tables.Get(Schema.Nodes, new(name)) ?? throw new StateInvariantException("a record has no node");
    }

    public override void Decode(ref MsgPackReader reader) => RegisterCommand.Read(ref reader);

    public override void Read(ref MsgPackReader reader, TableEdits tables, ulong lastIndex)
    {
        RegisterCommand register = RegisterCommand.Read(ref reader);
        tables.Set(Schema.Nodes, register.Node with
        {
            // Consul's own records carry no index for nodes.
            CreateIndex = register.Node.CreateIndex == 0 ? lastIndex : register.Node.CreateIndex,
            ModifyIndex = register.Node.ModifyIndex == 0 ? lastIndex : register.Node.ModifyIndex,
        });
        if (register.Service is { } service)
        {
            tables.Set(Schema.Services, service);
        }

        foreach (CheckRecord check in register.Checks)
        {
            tables.Set(Schema.Checks, tables.SharedParts.Share(check));
        }
    }
}
