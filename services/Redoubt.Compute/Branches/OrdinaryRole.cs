using Redoubt.Control.Postgres;
using Redoubt.Postgres;

namespace Redoubt.Compute.Branches;

/// <summary>SQL that keeps a masked branch's client role from reading whole pages, which still have the old row versions.</summary>
internal static class OrdinaryRole
{
    // A superuser, a base backup and the server's files all show whole pages.
    private const string Demote = """
        DO $$
        DECLARE
            app regrole;
            granted record;
        BEGIN
            FOR app IN
                SELECT oid FROM pg_roles
                WHERE oid <> 10 AND (rolname = current_setting('script.role')
                    OR shobj_description(oid, 'pg_authid') = current_setting('script.mark'))
            LOOP
                EXECUTE format('ALTER ROLE %s NOSUPERUSER NOREPLICATION', app);
                FOR granted IN
                    SELECT roleid::regrole AS role, grantor::regrole AS grantor FROM pg_auth_members
                    WHERE member = app AND EXISTS (
                        SELECT FROM pg_roles r
                        WHERE pg_has_role(roleid, r.oid, 'MEMBER') AND (rolsuper OR rolreplication
                            OR rolname IN ('pg_read_server_files', 'pg_write_server_files', 'pg_execute_server_program')))
                LOOP
                    EXECUTE format('REVOKE %s FROM %s GRANTED BY %s CASCADE', granted.role, app, granted.grantor);
                END LOOP;
            END LOOP;
        END $$
        """;

    // Not pg_read_all_data, which covers the other databases and the passwords in the catalogs. Not TRIGGER: a superuser would run it.
    private const string Create = $"""
        DO $$
        DECLARE
            schema regnamespace;
        BEGIN
            IF to_regrole('{AppRole.OfMaskedBranch}') IS NULL THEN
                CREATE ROLE {AppRole.OfMaskedBranch} LOGIN CREATEDB BYPASSRLS;
            END IF;
            EXECUTE format('GRANT ALL ON DATABASE %I TO {AppRole.OfMaskedBranch}', current_database());
            FOR schema IN SELECT oid FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema' LOOP
                EXECUTE format('GRANT ALL ON SCHEMA %s TO {AppRole.OfMaskedBranch}', schema);
                EXECUTE format('GRANT ALL ON ALL SEQUENCES IN SCHEMA %s TO {AppRole.OfMaskedBranch}', schema);
                EXECUTE format(
                    'GRANT SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES ON ALL TABLES IN SCHEMA %s TO {AppRole.OfMaskedBranch}',
                    schema);
            END LOOP;
        END $$
        """;

    /// <summary>For the end of a script's transaction, after <see cref="DerivedData.Statements"/>.</summary>
    /// <param name="name">The application's role; null if there is none.</param>
    public static IReadOnlyList<string> Statements(string? name) => name is null ? [] :
    [
        $"SET LOCAL script.role = {Quote.Escaped(name)}", $"SET LOCAL script.mark = {Quote.Escaped(AppRole.Mark)}",
        .. name == AppRole.OfMaskedBranch ? [Create] : (string[])[], Demote,
    ];
}
