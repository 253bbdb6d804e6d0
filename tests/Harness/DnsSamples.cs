namespace Consul.Fast.Tests.Harness;

/// <summary>A sample catalog that covers everything a DNS response can depend on, and the queries to run against it.</summary>
internal static class DnsSamples
{
    /// <summary>Bodies for <c>/v1/catalog/register</c>.</summary>
    public static readonly string[] Registrations =
    [
        """{"Node":"Alpha","Address":"10.1.0.1","NodeMeta":{"os":"linux","a=b`":"c`d"," lead ":"x","rfc1035-plain":"v=spf1"}}""",
        """{"Node":"six","Address":"2001:db8::6"}""",
        """{"Node":"host","Address":"node.example.com"}""",
        """{"Node":"inner","Address":"alpha.node.consul"}""",
        """{"Node":"with.dots","Address":"10.1.0.7"}""",
        """{"Node":"under_score","Address":"10.1.0.8","TaggedAddresses":{"lan_ipv4":"10.1.0.9","lan_ipv6":"2001:db8::9"}}""",

        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"w1","Service":"Web","Address":"192.0.2.10","Port":8080,"Tags":["V1","a.b"],"Weights":{"Passing":5,"Warning":2}}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"w2","Service":"Web","Port":8081}}""",
        """{"Node":"six","Address":"2001:db8::6","SkipNodeUpdate":true,"Service":{"ID":"w3","Service":"Web","Port":8082,"Tags":["v1"]}}""",

        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"d1","Service":"db","Port":1},"Check":{"Name":"c","CheckID":"c1","ServiceID":"d1","Status":"warning"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"d2","Service":"db","Port":2,"Address":"192.0.2.22"},"Check":{"Name":"c","CheckID":"c2","ServiceID":"d2","Status":"critical"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"s1","Service":"sick","Port":2},"Check":{"Name":"c","CheckID":"c3","ServiceID":"s1","Status":"critical"}}""",

        """{"Node":"host","Address":"node.example.com","SkipNodeUpdate":true,"Service":{"ID":"o1","Service":"out","Port":443}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"al","Service":"alias","Port":80,"Address":"web.service.consul"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"se","Service":"self","Port":80,"Address":"self.service.consul"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"l1","Service":"loop1","Port":80,"Address":"loop2.service.consul"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"l2","Service":"loop2","Port":80,"Address":"loop1.service.consul"}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"n1","Service":"native","Port":81,"Connect":{"Native":true}}}""",
        """{"Node":"under_score","Address":"10.1.0.8","SkipNodeUpdate":true,"Service":{"ID":"t","Service":"tagged","Port":82}}""",
        """{"Node":"Alpha","Address":"10.1.0.1","SkipNodeUpdate":true,"Service":{"ID":"sa","Service":"stagged","Port":83,"Address":"192.0.2.83","TaggedAddresses":{"lan_ipv4":{"Address":"192.0.2.84","Port":84},"lan_ipv6":{"Address":"2001:db8::84","Port":85}}}}""",
    ];

    /// <summary>The names to query, each with its record types.</summary>
    public static readonly (string Name, string Types)[] Questions =
    [
        ("alpha.node.consul", "A AAAA ANY TXT SRV MX CNAME NS SOA AXFR"),
        ("ALPHA.Node.dc1.Consul", "A"),
        ("six.node.consul", "A AAAA ANY"),
        ("host.node.consul", "A ANY"),
        ("inner.node.consul", "A"),
        ("with.dots.node.consul", "A"),
        ("under_score.node.consul", "A AAAA ANY"),
        ("nobody.node.consul", "A TXT SRV"),
        ("alpha.node.dc2.consul", "A"),
        ("alpha.node.a.b.consul", "A"),
        ("node.consul", "A"),
        ("web.service.consul", "A AAAA ANY TXT SRV MX CNAME"),
        ("Web.Service.dc1.CONSUL", "A SRV"),
        ("web.service.dc2.consul", "A"),
        ("web.service.a.b.consul", "A"),
        ("v1.web.service.consul", "A SRV"),
        ("a.b.web.service.consul", "A"),
        ("v2.web.service.consul", "A"),
        ("_web._tcp.service.consul", "A SRV"),
        ("_web._v1.service.dc1.consul", "SRV"),
        ("_web._udp.service.consul", "SRV"),
        ("_web._tcp.consul", "SRV A"),
        ("_web._v1.dc1.consul", "SRV"),
        ("_web.consul", "SRV"),
        ("db.service.consul", "A SRV"),
        ("sick.service.consul", "A"),
        ("nothing.service.consul", "A SRV"),
        ("out.service.consul", "A SRV CNAME"),
        ("self.service.consul", "A SRV"),
        ("alias.service.consul", "SRV"),
        ("tagged.service.consul", "A AAAA ANY SRV"),
        ("stagged.service.consul", "A AAAA ANY SRV"),
        ("native.connect.consul", "A SRV"),
        ("x.y.native.connect.dc1.consul", "A"),
        ("web.connect.consul", "A"),
        ("web.ingress.consul", "A"),
        ("nothing.query.consul", "A SRV"),
        ("0a010001.addr.consul", "A AAAA SRV ANY"),
        ("0A010001.addr.dc9.x.consul", "A"),
        ("20010db8000000000000000000000006.addr.dc1.consul", "A AAAA"),
        ("0a01000.addr.consul", "A"),
        ("0a0100011.addr.consul", "A"),
        ("0a0100zz.addr.consul", "A"),
        ("x.0a010001.addr.consul", "A"),
        ("consul", "A SOA NS AXFR"),
        ("whatever.else.consul", "A SOA"),
        ("1.0.1.10.in-addr.arpa", "PTR A SOA"),
        ("10.2.0.192.in-addr.arpa", "PTR"),
        ("9.9.9.9.in-addr.arpa", "PTR"),
        ("6.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.0.8.b.d.0.1.0.0.2.ip6.arpa", "PTR"),
        ("x.in-addr.arpa", "PTR"),
        ("example.com", "A SOA"),
        ("xconsul", "A"),
    ];
}
