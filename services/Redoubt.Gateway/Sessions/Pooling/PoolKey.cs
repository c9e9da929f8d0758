namespace Redoubt.Gateway.Sessions.Pooling;

/// <summary>All that sessions must have in common to share a backend.</summary>
/// <param name="Admission">See <see cref="Login.Backend.Admission"/>.</param>
/// <param name="Login">The sections <see cref="Sections.Identity"/> and <see cref="Sections.Key"/>.</param>
internal sealed record PoolKey(string Database, string Role, string Admission, string Login);
