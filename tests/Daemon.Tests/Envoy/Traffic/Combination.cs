using Consul.Fast.Storage.Records;

namespace Consul.Fast.Daemon.Tests.Envoy.Traffic;

/// <summary>The features that a request from <c>web</c> to <c>db</c> meets.</summary>
/// <param name="Resolver">Empty, <c>redirect</c>, <c>subset</c>, <c>failover</c>, or <c>router</c> for the paths below /public/.</param>
/// <param name="Caller">The kind of the caller's proxy.</param>
/// <param name="Action">That of the caller's intention: <c>allow</c>, <c>deny</c>, <c>public</c> for a permission, or empty for none.</param>
internal sealed record Combination(string Protocol, string Resolver, string Caller, string Action)
{
    public bool AllowsByDefault { get; private init; }

    public bool UsesVault { get; private init; }

    public bool IsPeer { get; private init; }

    /// <summary>Whether a peer's caller connects through its own mesh gateway.</summary>
    public bool UsesLocalGateway { get; private init; }

    /// <summary>Whether the services are behind a terminating gateway instead of sidecars.</summary>
    public bool IsTerminated { get; private init; }

    public bool RequiresJwt { get; private init; }

    public bool IsDynamic { get; init; }

    /// <summary>Whether another source, which is otherwise denied, is allowed. For HTTP, it needs a JWT whose key file is missing.</summary>
    public bool AllowsPartner { get; init; }

    /// <summary>Whether every proxy has an access log in a missing folder.</summary>
    public bool LacksLogFolder { get; init; }

    /// <summary>Whether the agents have no certificates, because the CA has not signed since they restarted.</summary>
    public bool LacksCertificates { get; init; }

    /// <summary>Whether every proxy rejects all new listeners, for a reason that names no file.</summary>
    public bool RejectsListeners { get; init; }

    /// <summary>Whether the proxies of the services have another port. The catalog follows once the proxies can.</summary>
    public bool IsMoved { get; init; }

    /// <summary>Whether the proxies cannot get new listeners.</summary>
    public bool IsStuck => LacksCertificates || RejectsListeners;

    public bool IsHttp => Protocol != "tcp";

    /// <summary>Whether a gateway normalizes the path before it applies the router.</summary>
    public bool NormalizesBeforeRouting => IsPeer || Caller != ServiceKinds.ConnectProxy;

    /// <summary>Whether any hop normalizes the path. A terminating gateway does so only for a path in an intention.</summary>
    public bool Normalizes => NormalizesBeforeRouting || !IsTerminated || Action == "public";

    public static Combination Create(Random random)
    {
        string caller = Pick(ServiceKinds.ConnectProxy, ServiceKinds.IngressGateway, ServiceKinds.ApiGateway);
        string protocol = caller == ServiceKinds.ApiGateway ? Pick("tcp", "http") : Pick("tcp", "http", "grpc");
        bool isPeer = Toss(), isHttp = protocol != "tcp";

        // An exported service does not fail over, and an API gateway ignores the router of a local service.
        string router = isHttp && (isPeer || caller != ServiceKinds.ApiGateway) ? "router" : "";
        string resolver = Pick("", "redirect", "subset", isPeer ? "redirect" : "failover", router);
        return new(protocol, resolver, caller, Pick("", "allow", "deny", isHttp ? "public" : "allow"))
        {
            AllowsByDefault = Toss(),
            UsesVault = Toss(),
            IsPeer = isPeer,
            UsesLocalGateway = Toss(),
            IsTerminated = Toss(),
            RequiresJwt = random.Next(3) == 0,
            IsDynamic = Toss(),
        };

        string Pick(params string[] items) => items[random.Next(items.Length)];

        bool Toss() => random.Next(2) == 0;
    }

    /// <summary>Changes an intention, a setting or the state of the CA.</summary>
    public Combination Change(Random random) => random.Next(8) switch
    {
        0 => this with { Action = random.GetItems(["", "allow", "deny", IsHttp ? "public" : "deny"], 1)[0] },
        1 => this with { Action = Action == "deny" ? "allow" : "deny" },
        2 => this with { AllowsPartner = !AllowsPartner },
        3 => this with { LacksLogFolder = !LacksLogFolder },
        4 => this with { IsDynamic = !IsDynamic },
        5 => this with { RejectsListeners = !RejectsListeners },
        6 => this with { IsMoved = !IsMoved },
        _ => this with { LacksCertificates = !LacksCertificates },
    };

    /// <summary>Returns whether the intentions evidently allow everything that those of an earlier combination allowed.</summary>
    public bool Includes(Combination earlier) => IsMoved == earlier.IsMoved && (AllowsPartner || !earlier.AllowsPartner)
        && (Action == earlier.Action || earlier.Action == "deny" || (Action == "allow" && !RequiresJwt));

    /// <summary>Decides a request as the manual describes intentions.</summary>
    public bool Allows(bool isPublic, bool hasToken) => Action switch
    {
        "" => AllowsByDefault,
        "deny" => false,
        _ => (!RequiresJwt || (IsHttp && hasToken)) && (Action == "allow" || isPublic || AllowsByDefault),
    };
}
