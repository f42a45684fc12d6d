using System.Net;
using K8sConsul.Dns;

namespace K8sConsul.Fuzz;

/// <summary>Reads the input as a client's query and as a recursor's reply. Neither reader throws.</summary>
internal static class DnsTarget
{
    public static void Run(byte[] input)
    {
        if (DnsQuery.Read(input, new byte[DnsLimits.NameLengthMax], out DnsQuery query) == QueryVerdict.Answer)
        {
            CheckName(DomainName.FromWire(query.Name));
            Require.That(DnsMessage.TryRead(Reply(in query), out DnsMessage? reply), "our reply is malformed");
            Require.That(reply.Questions[0].Name.Wire.SequenceEqual(query.Name), "our reply has another question");
        }

        if (DnsMessage.TryRead(input, out DnsMessage? message))
        {
            CheckRecords([.. message.Answers, .. message.Authority, .. message.Additional]);
        }
    }

    public static IEnumerable<byte[]> Seeds()
    {
        foreach (ushort? udpSize in new ushort?[] { null, 1232 })
        {
            byte[] buffer = new byte[QueryWriter.LengthMax];
            int length = QueryWriter.Write(buffer, 1, DomainName.Parse("web.service.consul"), RRType.Srv, recursionDesired: true, udpSize);
            yield return buffer[..length];

            DnsQuery.Read(buffer.AsSpan(0, length), new byte[DnsLimits.NameLengthMax], out DnsQuery query);
            yield return Reply(in query);
        }

        yield return QueryWithSubnet();
    }

    private static void CheckName(DomainName name) => Require.That(
        DomainName.TryParse(name.ToString(), out DomainName? parsed) && parsed.Wire.SequenceEqual(name.Wire),
        "a name changed in its text form");

    /// <summary>A recursor's records are written into our own replies, with compression.</summary>
    private static void CheckRecords(ResourceRecord[] records)
    {
        byte[] buffer = new byte[DnsLimits.MessageLengthMax];
        var writer = new MessageWriter(buffer, new NameTable());
        foreach (ResourceRecord record in records)
        {
            writer.WriteRecord(record, questionName: []);
        }

        writer.WriteHeader(new DnsHeader(0, 0, 0, (ushort)records.Length, 0, 0));
        if (writer.Fits)
        {
            Require.That(DnsMessage.TryRead(buffer.AsSpan(0, writer.Length), out DnsMessage? written), "our records are malformed");
            Require.That(records.Zip(written.Answers).All(pair => pair.First.HasSameDataAs(pair.Second)), "a record changed");
        }
    }

    private static byte[] Reply(in DnsQuery query)
    {
        DomainName node = DomainName.Parse("n1.node.dc1.consul");
        var response = new DnsResponse();
        response.Reset();
        response.Answers.Add(ResourceRecord.Srv(owner: null, ttl: 0, priority: 1, weight: 1, port: 80, node));
        response.Answers.Add(ResourceRecord.Pointing(owner: null, RRType.CName, ttl: 0, node));
        response.Authority.Add(ResourceRecord.Soa(DomainName.Parse("consul"), ttl: 0, node, node, 1, 3600, 600, 86400, 0));
        response.Additional.Add(ResourceRecord.Address(node, ttl: 0, IPAddress.Loopback));
        response.Additional.Add(ResourceRecord.Address(node, ttl: 0, IPAddress.IPv6Loopback));
        response.Additional.Add(ResourceRecord.Text(node, ttl: 0, "rack=1"));
        byte[] buffer = new byte[4096];
        return buffer[..response.Write(in query, buffer)];
    }

    private static byte[] QueryWithSubnet()
    {
        byte[] buffer = new byte[DnsLimits.PlainUdpLengthMax];
        var writer = new MessageWriter(buffer, names: null);
        writer.WriteQuestion(DomainName.Parse("db.query.consul").Wire, RRType.A, (ushort)RRClass.Internet);
        writer.WriteOpt(1232, RCode.NoError, new ClientSubnet(Family: 1, SourcePrefix: 24, (UInt128)10 << 120), scopePrefix: 0);
        writer.WriteHeader(new DnsHeader(1, 0, 1, 0, 0, 1));
        return buffer[..writer.Length];
    }
}
