namespace Consul.Fast.Storage.Commands;

/// <summary>A request that targets one datacenter and is authorized by an ACL token.</summary>
public interface IDatacenterRequest
{
    /// <summary>The target datacenter; empty for the datacenter of the agent that receives the request.</summary>
    string Datacenter { get; }

    /// <summary>The secret of the caller's ACL token; empty for none.</summary>
    string Token { get; }

    /// <summary>Returns a copy of the request without its token, for a datacenter that does not know the token.</summary>
    IDatacenterRequest WithoutToken() => this;
}
