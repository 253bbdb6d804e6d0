using Consul.Fast.Daemon.Config.Runtime;
using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Dns.Answers;

/// <summary>Checks the full response for every form of query name.</summary>
public sealed class ZoneAnswerTests
{
    private const string NodeAnswers = """
        alpha.node.consul A
        NOERROR qr aa rd
        = alpha.node.consul. 5 IN A 10.1.0.1
        + alpha.node.consul. 5 IN TXT "` lead` =x"
        + alpha.node.consul. 5 IN TXT "a`=b``=c``d"
        + alpha.node.consul. 5 IN TXT "os=linux"
        + alpha.node.consul. 5 IN TXT "v=spf1"

        ALPHA.node.dc1.Consul AAAA
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        alpha.node.consul ANY
        NOERROR qr aa rd
        = alpha.node.consul. 5 IN A 10.1.0.1
        = alpha.node.consul. 5 IN TXT "` lead` =x"
        = alpha.node.consul. 5 IN TXT "a`=b``=c``d"
        = alpha.node.consul. 5 IN TXT "os=linux"
        = alpha.node.consul. 5 IN TXT "v=spf1"

        alpha.node.consul TXT
        NOERROR qr aa rd
        = alpha.node.consul. 5 IN TXT "` lead` =x"
        = alpha.node.consul. 5 IN TXT "a`=b``=c``d"
        = alpha.node.consul. 5 IN TXT "os=linux"
        = alpha.node.consul. 5 IN TXT "v=spf1"

        alpha.node.consul SRV
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        six.node.consul AAAA
        NOERROR qr aa rd
        = six.node.consul. 5 IN AAAA 2001:db8::6

        six.node.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        with.dots.node.consul A
        NOERROR qr aa rd
        = with.dots.node.consul. 5 IN A 10.1.0.7

        under_score.node.consul A
        NOERROR qr aa rd
        = under_score.node.consul. 5 IN A 10.1.0.9

        under_score.node.consul ANY
        NOERROR qr aa rd
        = under_score.node.consul. 5 IN AAAA 2001:db8::9

        host.node.consul A
        NOERROR qr aa rd
        = host.node.consul. 5 IN CNAME node.example.com.

        inner.node.consul A
        NOERROR qr aa rd
        = alpha.node.consul. 5 IN A 10.1.0.1
        = inner.node.consul. 5 IN CNAME alpha.node.consul.

        nobody.node.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        alpha.node.dc2.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        alpha.node.a.b.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        node.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        dc1.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        service.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        service.dc1.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        addr.dc1.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _tcp.service.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _tcp.query.dc1.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _tcp.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        dc2.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        service.dc2.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _tcp.service.dc2.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        x.y.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0
        """;

    private const string ServiceAnswers = """
        web.service.consul A
        NOERROR qr aa rd
        = web.service.consul. 3 IN A 10.1.0.1
        = web.service.consul. 3 IN A 192.0.2.10

        Web.Service.dc1.CONSUL AAAA
        NOERROR qr aa rd
        = Web.Service.dc1.CONSUL. 3 IN AAAA 2001:db8::6

        web.service.consul ANY
        NOERROR qr aa rd
        = web.service.consul. 3 IN A 10.1.0.1
        = web.service.consul. 3 IN A 192.0.2.10
        = web.service.consul. 3 IN AAAA 2001:db8::6

        web.service.consul TXT
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        web.service.consul MX
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        web.service.consul SRV
        NOERROR qr aa rd
        = web.service.consul. 3 IN SRV 1 1 8081 Alpha.node.dc1.consul.
        = web.service.consul. 3 IN SRV 1 1 8082 six.node.dc1.consul.
        = web.service.consul. 3 IN SRV 1 5 8080 c000020a.addr.dc1.consul.
        + Alpha.node.dc1.consul. 3 IN A 10.1.0.1
        + c000020a.addr.dc1.consul. 3 IN A 192.0.2.10
        + six.node.dc1.consul. 3 IN AAAA 2001:db8::6

        v1.web.service.consul ANY
        NOERROR qr aa rd
        = v1.web.service.consul. 3 IN A 192.0.2.10
        = v1.web.service.consul. 3 IN AAAA 2001:db8::6

        a.b.web.service.consul A
        NOERROR qr aa rd
        = a.b.web.service.consul. 3 IN A 192.0.2.10

        v2.web.service.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _web._tcp.service.consul A
        NOERROR qr aa rd
        = _web._tcp.service.consul. 3 IN A 10.1.0.1
        = _web._tcp.service.consul. 3 IN A 192.0.2.10

        _web._v1.dc1.consul SRV
        NOERROR qr aa rd
        = _web._v1.dc1.consul. 3 IN SRV 1 1 8082 six.node.dc1.consul.
        = _web._v1.dc1.consul. 3 IN SRV 1 5 8080 c000020a.addr.dc1.consul.
        + c000020a.addr.dc1.consul. 3 IN A 192.0.2.10
        + six.node.dc1.consul. 3 IN AAAA 2001:db8::6

        _web._udp.service.consul SRV
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        _web._tcp.consul A
        NOERROR qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        db.service.consul SRV
        NOERROR qr aa rd
        = db.service.consul. 1 IN SRV 1 1 1 Alpha.node.dc1.consul.
        + Alpha.node.dc1.consul. 1 IN A 10.1.0.1

        sick.service.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        native.connect.consul A
        NOERROR qr aa rd
        = native.connect.consul. 0 IN A 10.1.0.1

        web.connect.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        web.ingress.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        nothing.query.consul A
        NXDOMAIN qr aa rd
        @ consul. 0 IN SOA ns.consul. hostmaster.consul. SERIAL 3600 600 86400 0

        stagged.service.consul A
        NOERROR qr aa rd
        = stagged.service.consul. 0 IN A 192.0.2.84

        stagged.service.consul SRV
        NOERROR qr aa rd
        = stagged.service.consul. 0 IN SRV 1 1 83 20010db8000000000000000000000084.addr.dc1.consul.
        + 20010db8000000000000000000000084.addr.dc1.consul. 0 IN AAAA 2001:db8::84

        tagged.service.consul SRV
        NOERROR qr aa rd
        = tagged.service.consul. 0 IN SRV 1 1 82 20010db8000000000000000000000009.addr.dc1.consul.
        + 20010db8000000000000000000000009.addr.dc1.consul. 0 IN AAAA 2001:db8::9
        """;

    private const string HostAnswers = """
        out.service.consul A
        NOERROR qr aa rd
        = out.service.consul. 0 IN CNAME node.example.com.

        out.service.consul SRV
        NOERROR qr aa rd
        = out.service.consul. 0 IN SRV 1 1 443 node.example.com.

        self.service.consul SRV
        NOERROR qr aa rd
        = self.service.consul. 0 IN SRV 1 1 80 Alpha.node.dc1.consul.
        + Alpha.node.dc1.consul. 0 IN A 10.1.0.1

        alias.service.consul A
        NOERROR qr aa rd
        = alias.service.consul. 0 IN CNAME web.service.consul.
        = web.service.consul. 0 IN A 10.1.0.1
        = web.service.consul. 0 IN A 192.0.2.10

        alias.service.consul AAAA
        NOERROR qr aa rd
        = alias.service.consul. 0 IN CNAME web.service.consul.
        = web.service.consul. 0 IN AAAA 2001:db8::6

        alias.service.consul SRV
        NOERROR qr aa rd
        = alias.service.consul. 0 IN SRV 1 1 80 web.service.consul.
        + web.service.consul. 0 IN A 10.1.0.1
        + web.service.consul. 0 IN A 192.0.2.10
        + web.service.consul. 0 IN AAAA 2001:db8::6

        loop1.service.consul A
        NOERROR qr aa rd
        = loop1.service.consul. 0 IN CNAME loop2.service.consul.
        = loop1.service.consul. 0 IN CNAME loop2.service.consul.
        = loop2.service.consul. 0 IN CNAME loop1.service.consul.
        = loop2.service.consul. 0 IN CNAME loop1.service.consul.
        """;

    private const string OtherAnswers = """
        0A010001.addr.consul A
        NOERROR qr aa rd
        = 0A010001.addr.consul. 9 IN A 10.1.0.1

        0a010001.addr.consul AAAA
        NOERROR qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        0a010001.addr.consul SRV
        NOERROR qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        20010db8000000000000000000000006.addr.x.y.z.other.zone AAAA
        NOERROR qr aa rd
        = 20010db8000000000000000000000006.addr.x.y.z.other.zone. 9 IN AAAA 2001:db8::6

        nothing.service.other.zone A
        NXDOMAIN qr aa rd
        @ other.zone. 4 IN SOA ns.other.zone. hostmaster.other.zone. SERIAL 1 2 3 4

        0a01000.addr.consul A
        NOERROR qr aa rd

        0a0100011.addr.consul A
        NXDOMAIN qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        0a0100zz.addr.consul A
        NXDOMAIN qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        x.0a010001.addr.consul A
        NXDOMAIN qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        no.such.name.consul SOA
        NOERROR qr aa rd
        = consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4
        @ consul. 9 IN NS alpha.node.dc1.consul.
        + alpha.node.dc1.consul. 9 IN A 10.1.0.1

        OTHER.zone NS
        NOERROR qr aa rd
        = other.zone. 9 IN NS alpha.node.dc1.other.zone.
        + alpha.node.dc1.other.zone. 9 IN A 10.1.0.1

        consul AXFR
        NOTIMP qr aa rd

        web.service.other.zone SRV
        NOERROR qr aa rd
        = web.service.other.zone. 0 IN SRV 1 1 8081 Alpha.node.dc1.other.zone.
        = web.service.other.zone. 0 IN SRV 1 1 8082 six.node.dc1.other.zone.
        = web.service.other.zone. 0 IN SRV 1 5 8080 c000020a.addr.dc1.other.zone.
        + Alpha.node.dc1.other.zone. 0 IN A 10.1.0.1
        + Alpha.node.dc1.other.zone. 0 IN TXT "` lead` =x"
        + Alpha.node.dc1.other.zone. 0 IN TXT "` lead` =x"
        + Alpha.node.dc1.other.zone. 0 IN TXT "a`=b``=c``d"
        + Alpha.node.dc1.other.zone. 0 IN TXT "a`=b``=c``d"
        + Alpha.node.dc1.other.zone. 0 IN TXT "os=linux"
        + Alpha.node.dc1.other.zone. 0 IN TXT "os=linux"
        + Alpha.node.dc1.other.zone. 0 IN TXT "v=spf1"
        + Alpha.node.dc1.other.zone. 0 IN TXT "v=spf1"
        + c000020a.addr.dc1.other.zone. 0 IN A 192.0.2.10
        + six.node.dc1.other.zone. 0 IN AAAA 2001:db8::6

        1.0.1.10.in-addr.arpa PTR
        NOERROR qr aa rd
        = 1.0.1.10.in-addr.arpa. 9 IN PTR Alpha.node.dc1.consul.

        1.0.1.10.IN-ADDR.arpa SOA
        NOERROR qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        1.10.in-addr.arpa A
        NOERROR qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        10.2.0.192.in-addr.arpa PTR
        NOERROR qr aa rd
        = 10.2.0.192.in-addr.arpa. 0 IN PTR Web.service.dc1.consul.

        6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa PTR
        NOERROR qr aa rd
        = 6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa. 9 IN PTR six.node.dc1.consul.

        9.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa PTR
        NOERROR qr aa rd
        = 9.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa. 9 IN PTR under_score.node.dc1.consul.

        9.9.9.9.in-addr.arpa PTR
        NXDOMAIN qr aa rd
        @ consul. 4 IN SOA ns.consul. hostmaster.consul. SERIAL 1 2 3 4

        example.com A
        REFUSED qr rd

        xconsul A
        REFUSED qr rd
        """;

    [Fact]
    public async Task Nodes()
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { NodeTtl = TimeSpan.FromSeconds(5.9) });
        await DnsScript.CheckAsync(lab, NodeAnswers);
    }

    [Fact]
    public async Task Services()
    {
        var ttl = SortedMap<TimeSpan>.Create([new("we*", TimeSpan.FromSeconds(3)), new("w*", TimeSpan.FromSeconds(2)), new("db", TimeSpan.FromSeconds(1))]);
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { ServiceTtl = ttl, EnableAdditionalNodeMetaTxt = false });
        await DnsScript.CheckAsync(lab, ServiceAnswers);
    }

    [Fact]
    public async Task Prepared_query_has_an_rfc_2782_name()
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        byte[] query = """{"Name":"a.b","Service":{"Service":"db"}}"""u8.ToArray();
        Assert.Equal(200, (await lab.Server.SendAsync(HttpMethod.Post, "/v1/query", query)).Status);

        Assert.Equal(
            ["_a.b._tcp.query.consul. 0 IN SRV 1 1 1 Alpha.node.dc1.consul."], (await lab.QueryAsync("_a.b._tcp.query.consul", "SRV")).Answers);
    }

    [Theory]
    [InlineData("2001:db8::a", """ "Address":"10.9.0.1","Service":{"Service":"x","Address":"2001:DB8:0:0::000A"} """, "x.service")]
    [InlineData("2001:db8::a", """ "Address":"10.9.0.1","Service":{"Service":"x","TaggedAddresses":{"lan_ipv6":{"Address":"2001:0db8::A"}}} """, "x.service")]
    [InlineData("10.9.0.2", """ "Address":"10.9.0.1","Service":{"Service":"x","Address":"::ffff:10.9.0.2"} """, "x.service")]
    [InlineData("2001:db8::a", """ "Address":"2001:DB8:0:0::000A" """, "n.node")]
    [InlineData("10.9.0.2", """ "Address":"::ffff:10.9.0.2" """, "n.node")]
    [InlineData("10.9.0.2", """ "Address":"2001:db8::a","TaggedAddresses":{"lan_ipv4":"10.9.0.2"} """, "n.node")]
    public async Task Reverse_lookup_finds_other_spellings_and_tagged_addresses(string address, string fields, string expected)
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        await lab.RegisterAsync($$"""{"Node":"n",{{fields}}}""");
        byte[] bytes = System.Net.IPAddress.Parse(address).GetAddressBytes();
        string name = bytes.Length == 4
            ? $"{string.Join('.', Enumerable.Reverse(bytes))}.in-addr.arpa" : $"{string.Join('.', Convert.ToHexStringLower(bytes).Reverse())}.ip6.arpa";
        Assert.Equal([$"{name}. 0 IN PTR {expected}.dc1.consul."], (await lab.QueryAsync(name, "PTR")).Answers);
    }

    [Fact]
    public async Task Unknown_edns_version_gets_badvers()
    {
        await using DnsLab lab = await DnsLab.StartAsync();
        byte[] query = DnsMessage.Query("web.service.consul", "A", payload: 1232);
        query[^5] = 1;

        byte[] response = await lab.RespondAsync(query);

        // The question and an OPT record with extended code 1 and version 0.
        Assert.Equal([.. query[..2], 0x81, 0, .. query[4..^6], 1, 0, 0, 0, 0, 0], response);
    }

    [Fact]
    public async Task Services_with_hostname_addresses()
    {
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { EnableAdditionalNodeMetaTxt = false });
        await DnsScript.CheckAsync(lab, HostAnswers);
    }

    [Fact]
    public async Task Addr_zone_and_out_of_zone_queries()
    {
        var soa = new SoaConfig { Refresh = 1, Retry = 2, Expire = 3, MinTtl = 4 };
        await using DnsLab lab = await DnsLab.StartAsync(new DnsConfig { NodeTtl = TimeSpan.FromSeconds(9), Soa = soa, AltDomain = "Other.Zone." });
        await lab.RegisterAsync(
            """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"consul","Service":"consul","Port":8300}}""",
            """{"Node":"under_score","Address":"10.1.0.8","SkipNodeUpdate":true,"Service":{"ID":"consul","Service":"consul","Port":8300}}""");
        await DnsScript.CheckAsync(lab, OtherAnswers);
    }
}
