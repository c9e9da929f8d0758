using Redoubt.Control.Postgres;
using Redoubt.Control.Streams;

namespace Redoubt.History.Schemas;

/// <summary>The queries that read each kind of <see cref="Property"/>. They skip the objects of extensions and change streams.</summary>
internal static class PropertyQueries
{
    /// <summary>Each table's link to a parent, as a partition or by inheritance.</summary>
    public const string Links = $"""
        {Scope}
        SELECT subject, concat('child of ', parent, ' ', bound),
          CASE WHEN relispartition THEN format('ALTER TABLE %s ATTACH PARTITION %s %s', parent, name, bound)
            ELSE format('ALTER TABLE %s INHERIT %s', name, parent) END,
          CASE WHEN relispartition THEN format('ALTER TABLE %s DETACH PARTITION %s', parent, name)
            ELSE format('ALTER TABLE %s NO INHERIT %s', name, parent) END
        FROM relations c JOIN pg_inherits ON inhrelid = c.oid,
          LATERAL (SELECT inhparent::regclass::text, pg_get_expr(relpartbound, c.oid)) link (parent, bound)
        ORDER BY c.oid, inhseqno
        """;

    /// <summary>Properties that decide a table's rows. A past state does not have the rows of an unlogged table.</summary>
    public const string Contents = $"""
        {Scope}
        SELECT subject, 'is generated', NULL, format('%s DROP EXPRESSION', change_all) FROM columns WHERE attgenerated <> ''
        UNION ALL SELECT subject, expression, format('%s SET EXPRESSION AS (%s)', change_all, expression), NULL
          FROM columns WHERE attgenerated <> ''
        UNION ALL SELECT subject, relpersistence::text, CASE relpersistence WHEN 'u' THEN format('ALTER TABLE %s SET UNLOGGED', name)
            ELSE format('DELETE FROM ONLY %1$s; ALTER TABLE %1$s SET LOGGED', name) END, NULL
          FROM relations WHERE relkind = 'r'
        UNION ALL SELECT format('extension %I', extname), extversion, format('ALTER EXTENSION %I UPDATE TO %L', extname, extversion), NULL
          FROM pg_extension
        """;

    /// <summary>Properties that may refuse the rows of the other state, or depend on an object that is dropped.</summary>
    public const string Constraints = $"""
        {Scope}
        SELECT subject, 'default ' || expression, format('%s SET DEFAULT %s', change, expression), change || ' DROP DEFAULT'
          FROM columns WHERE attgenerated = '' AND expression IS NOT NULL
        UNION ALL SELECT subject, 'not null', change_all || ' SET NOT NULL', change_all || ' DROP NOT NULL'
          FROM columns WHERE attnotnull AND current_setting('server_version_num')::int4 < 180000
        UNION ALL SELECT format('constraint %I on %s', conname, name), pg_get_constraintdef(k.oid),
            CASE WHEN conislocal THEN format('ALTER TABLE %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(k.oid)) END,
            CASE WHEN conislocal THEN format('ALTER TABLE %s DROP CONSTRAINT IF EXISTS %I', name, conname) END
          FROM pg_constraint k JOIN relations c ON c.oid = conrelid WHERE contype IN ('c', 'n')
        UNION ALL SELECT format('constraint %I on %s', conname, name), pg_get_constraintdef(k.oid),
            format('ALTER DOMAIN %s ADD CONSTRAINT %I %s', name, conname, pg_get_constraintdef(k.oid)),
            format('ALTER DOMAIN %s DROP CONSTRAINT %I', name, conname)
          FROM pg_constraint k JOIN types t ON t.oid = contypid
        UNION ALL SELECT 'domain ' || name, pg_get_expr(typdefaultbin, 0),
            format('ALTER DOMAIN %s SET DEFAULT %s', name, pg_get_expr(typdefaultbin, 0)), format('ALTER DOMAIN %s DROP DEFAULT', name)
          FROM types WHERE typtype = 'd' AND typdefaultbin IS NOT NULL
        UNION ALL SELECT s.subject, a.subject, format('ALTER SEQUENCE %s OWNED BY %s.%I', s.name, a.name, attname),
            format('ALTER SEQUENCE %s OWNED BY NONE', s.name)
          FROM relations s JOIN pg_depend ON (classid, objid, refclassid, deptype) = ('pg_class'::regclass, s.oid, classid, 'a')
            JOIN columns a ON (attrelid, attnum) = (refobjid, refobjsubid) WHERE s.relkind = 'S'
        """;

    /// <summary>The rest of a table's or sequence's definition, and comments.</summary>
    public const string Options = $"""
        {Scope}
        SELECT subject, 'identity ' || attidentity::text,
            format('%s SET GENERATED %s', change_all, CASE attidentity WHEN 'a' THEN 'ALWAYS' ELSE 'BY DEFAULT' END), NULL
          FROM columns WHERE attidentity <> ''
        UNION ALL SELECT subject, clause, format('%s SET %s', change, clause), format('%s %s', change, reset)
          FROM columns JOIN pg_type t ON t.oid = atttypid, LATERAL (
            SELECT 'STORAGE ' || CASE attstorage WHEN 'p' THEN 'PLAIN' WHEN 'e' THEN 'EXTERNAL' WHEN 'm' THEN 'MAIN' ELSE 'EXTENDED' END,
              'SET STORAGE DEFAULT' WHERE attstorage <> typstorage
            UNION ALL SELECT 'COMPRESSION ' || CASE attcompression WHEN 'l' THEN 'lz4' ELSE 'pglz' END, 'SET COMPRESSION DEFAULT'
              WHERE attcompression <> ''
            UNION ALL SELECT 'STATISTICS ' || attstattarget, 'SET STATISTICS -1' WHERE attstattarget >= 0
            UNION ALL SELECT format('(%s)', string_agg(format('%I = %L', option_name, option_value), ', ')),
              format('RESET (%s)', string_agg(quote_ident(option_name), ', ')) FROM pg_options_to_table(attoptions) HAVING count(*) > 0
          ) option (clause, reset) WHERE relkind <> 'v'
        UNION ALL SELECT subject, clause, format('ALTER TABLE ONLY %s %s', name, clause), 'ALTER TABLE ONLY ' || name || ' ' || reset
          FROM relations c, LATERAL (
            SELECT format('SET (%s)', string_agg(format('%s%I = %L', prefix, option_name, option_value), ', ')),
                format('RESET (%s)', string_agg(prefix || quote_ident(option_name), ', '))
              FROM (SELECT '', c.reloptions UNION ALL SELECT 'toast.', t.reloptions FROM pg_class t WHERE t.oid = c.reltoastrelid)
                o (prefix, options), pg_options_to_table(options) HAVING count(*) > 0
            UNION ALL SELECT 'ENABLE ROW LEVEL SECURITY', 'DISABLE ROW LEVEL SECURITY' WHERE relrowsecurity
            UNION ALL SELECT 'FORCE ROW LEVEL SECURITY', 'NO FORCE ROW LEVEL SECURITY' WHERE relforcerowsecurity
            UNION ALL SELECT 'REPLICA IDENTITY ' || CASE relreplident WHEN 'f' THEN 'FULL' ELSE 'NOTHING' END, 'REPLICA IDENTITY DEFAULT'
              WHERE relreplident IN ('f', 'n') AND relkind <> 'm'
            UNION ALL SELECT format('REPLICA IDENTITY USING INDEX %I', i.relname), 'REPLICA IDENTITY DEFAULT'
              FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = c.oid AND indisreplident
            UNION ALL SELECT format('CLUSTER ON %I', i.relname), 'SET WITHOUT CLUSTER'
              FROM pg_index JOIN pg_class i ON i.oid = indexrelid WHERE indrelid = c.oid AND indisclustered
            UNION ALL SELECT format('%s %s %I', CASE state WHEN 'D' THEN 'DISABLE' WHEN 'A' THEN 'ENABLE ALWAYS'
                WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE' END, kind, firing), NULL
              FROM (SELECT 'TRIGGER', tgname, tgenabled FROM pg_trigger WHERE tgrelid = c.oid AND NOT tgisinternal
                UNION ALL SELECT 'RULE', rulename, ev_enabled FROM pg_rewrite WHERE ev_class = c.oid AND ev_type <> '1')
                f (kind, firing, state)
          ) option (clause, reset) WHERE relkind IN ('r', 'p', 'm')
        UNION ALL SELECT subject, clause, format('ALTER SEQUENCE %s %s RESTART', name, clause), NULL
          FROM relations c JOIN pg_sequence ON seqrelid = c.oid, format(
            'AS %s INCREMENT BY %s MINVALUE %s MAXVALUE %s START WITH %s CACHE %s %sCYCLE', seqtypid::regtype, seqincrement, seqmin, seqmax,
            seqstart, seqcache, CASE WHEN NOT seqcycle THEN 'NO ' END) clause
        UNION ALL SELECT 'the comment on ' || target, description, format('COMMENT ON %s IS %L', target, description),
            format('COMMENT ON %s IS NULL', target)
          FROM pg_description, pg_identify_object(classoid, objoid, objsubid) o, LATERAL (SELECT CASE
              WHEN objsubid > 0 THEN 'COLUMN ' || identity
              WHEN type = 'table constraint' THEN 'CONSTRAINT ' || identity
              WHEN type = 'domain constraint' THEN (
                SELECT format('CONSTRAINT %I ON DOMAIN %s', conname, contypid::regtype) FROM pg_constraint WHERE oid = objoid)
              ELSE {Keyword} || ' ' || identity END) named (target)
          WHERE (objoid >= 16384 OR objoid = 2200) AND classoid <> 'pg_largeobject'::regclass AND coalesce(o.schema, '') !~ '^pg_temp'
            AND (classoid, objoid) NOT IN (TABLE members)
        """;

    /// <summary>The owner of each object. A sequence that belongs to a column is left out, because it follows its table's owner.</summary>
    public const string Owners = $"""
        {Scope}
        SELECT type || ' ' || identity, owner::regrole::text, format('ALTER %s %s OWNER TO %s', {Keyword}, identity, owner::regrole), NULL
        FROM (
          SELECT 'pg_class'::regclass::oid, oid, relowner FROM relations c WHERE relkind <> 'S' OR NOT EXISTS (
            SELECT FROM pg_depend WHERE (classid, objid, refclassid) = ('pg_class'::regclass, c.oid, classid) AND deptype IN ('a', 'i'))
          UNION ALL SELECT 'pg_namespace'::regclass, oid, nspowner FROM schemas
          UNION ALL SELECT 'pg_type'::regclass, oid, typowner FROM types
          UNION ALL SELECT 'pg_proc'::regclass, oid, proowner FROM routines
          UNION ALL SELECT tableoid, oid, stxowner FROM pg_statistic_ext
          UNION ALL SELECT tableoid, oid, collowner FROM pg_collation
          UNION ALL SELECT tableoid, oid, oprowner FROM pg_operator
          UNION ALL SELECT tableoid, oid, opcowner FROM pg_opclass
          UNION ALL SELECT tableoid, oid, opfowner FROM pg_opfamily
          UNION ALL SELECT tableoid, oid, cfgowner FROM pg_ts_config
          UNION ALL SELECT tableoid, oid, dictowner FROM pg_ts_dict
          UNION ALL SELECT tableoid, oid, pubowner FROM pg_publication
          UNION ALL SELECT tableoid, oid, evtowner FROM pg_event_trigger
          UNION ALL SELECT tableoid, oid, srvowner FROM pg_foreign_server) owned (catalog, id, owner), pg_identify_object(catalog, id, 0)
        WHERE (id >= 16384 OR id = 2200) AND (catalog, id) NOT IN (TABLE members)
        """;

    /// <summary>Grants on whole objects, and default privileges.</summary>
    public const string Grants = $"""
        {Scope}, lists (target, part, owner, acl) AS (
          SELECT CASE relkind WHEN 'S' THEN 'SEQUENCE ' ELSE 'TABLE ' END || name, '', relowner,
            coalesce(relacl, acldefault(CASE relkind WHEN 'S' THEN 's' ELSE 'r' END::"char", relowner)) FROM relations
          UNION ALL SELECT format('SCHEMA %I', nspname), '', nspowner, coalesce(nspacl, acldefault('n', nspowner)) FROM schemas
          UNION ALL SELECT 'TYPE ' || name, '', typowner, coalesce(typacl, acldefault('T', typowner)) FROM types
          UNION ALL SELECT 'ROUTINE ' || oid::regprocedure::text, '', proowner, coalesce(proacl, acldefault('f', proowner)) FROM routines)
        ({Items})
        UNION ALL SELECT 'the default privileges' || scope || ' on ' || kind, defaclacl::text, way[1], way[2]
        FROM pg_default_acl, LATERAL (
          SELECT ' FOR ROLE ' || defaclrole::regrole::text || coalesce(' IN SCHEMA ' || nullif(defaclnamespace, 0)::regnamespace::text, ''),
            CASE defaclobjtype WHEN 'r' THEN 'TABLES' WHEN 'S' THEN 'SEQUENCES' WHEN 'f' THEN 'FUNCTIONS' WHEN 'T' THEN 'TYPES'
              WHEN 'n' THEN 'SCHEMAS' ELSE 'LARGE OBJECTS' END,
            CASE defaclnamespace WHEN 0 THEN acldefault(translate(defaclobjtype::text, 'S', 's')::"char", defaclrole) END
          ) d (scope, kind, usual), LATERAL (
          SELECT array_agg(concat(
              (SELECT string_agg(DISTINCT format('ALTER DEFAULT PRIVILEGES%s REVOKE ALL ON %s FROM %s;', scope, kind, {Grantee}), '')
                FROM aclexplode(nullif(old, ARRAY[]::aclitem[]))),
              (SELECT string_agg(format('ALTER DEFAULT PRIVILEGES%s GRANT %s ON %s TO %s%s;', scope, privilege_type, kind, {Grantee},
                CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END), '') FROM aclexplode(nullif(new, ARRAY[]::aclitem[])))) ORDER BY i)
          FROM (VALUES (1, usual, defaclacl), (2, defaclacl, usual)) direction (i, old, new)) w (way)
        """;

    /// <summary>These come after <see cref="Grants"/>, because a <c>REVOKE</c> on a table also removes its columns' grants.</summary>
    public const string ColumnGrants = $"""
        {Scope}, lists (target, part, owner, acl) AS (
          SELECT 'TABLE ' || name, format(' (%I)', attname), relowner, attacl FROM columns)
        {Items}
        """;

    private const string Scope = $"""
        WITH members AS (SELECT classid, objid FROM pg_depend WHERE deptype = 'e'
          UNION ALL SELECT tableoid, oid FROM pg_publication WHERE starts_with(pubname, '{StreamDefinition.SlotPrefix}')),
        places AS (SELECT * FROM pg_namespace WHERE nspname !~ '^pg_' AND nspname <> 'information_schema'),
        schemas AS (SELECT * FROM places WHERE ('pg_namespace'::regclass, oid) NOT IN (TABLE members)),
        relations AS (
          SELECT *, oid::regclass::text AS name, pg_describe_object(tableoid, oid, 0) AS subject FROM pg_class
          WHERE relnamespace IN (SELECT oid FROM places) AND relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
            AND (tableoid, oid) NOT IN (TABLE members)),
        columns AS (
          SELECT a.*, name, relkind, relowner, format('column %s.%I', name, attname) AS subject, pg_get_expr(adbin, adrelid) AS expression,
            format('ALTER TABLE ONLY %s ALTER COLUMN %I', name, attname) AS change,
            format('ALTER TABLE %s ALTER COLUMN %I', name, attname) AS change_all
          FROM pg_attribute a JOIN relations c ON c.oid = attrelid LEFT JOIN pg_attrdef ON (adrelid, adnum) = (attrelid, attnum)
          WHERE attnum > 0 AND NOT attisdropped AND relkind <> 'S'),
        types AS (
          SELECT *, oid::regtype::text AS name FROM pg_type
          WHERE typnamespace IN (SELECT oid FROM places) AND typarray <> 0 AND typtype <> 'm' AND (tableoid, oid) NOT IN (TABLE members)
            AND (typrelid = 0 OR typrelid IN (SELECT oid FROM pg_class WHERE relkind = 'c'))),
        routines AS (
          SELECT * FROM pg_proc p WHERE pronamespace IN (SELECT oid FROM places)
            AND NOT EXISTS (SELECT FROM pg_depend WHERE (classid, objid) = (p.tableoid, p.oid) AND deptype IN ('e', 'i')))
        """;

    /// <summary>Turns the <c>type</c> of <c>pg_identify_object</c> into the key word that ALTER and COMMENT take.</summary>
    private const string Keyword = "upper(replace(replace(type, 'statistics object', 'statistics'), '-', ' '))";

    private const string Grantee = "CASE grantee WHEN 0 THEN 'PUBLIC' ELSE grantee::regrole::text END";

    /// <summary>An item's value includes those before it, so a list also gets the same order.</summary>
    private const string Items = $"""
        SELECT 'the grants on ' || target || part, acl[:i]::text, concat(become, grants, back),
          concat(become, format('REVOKE ALL%s ON %s FROM %s CASCADE;', part, target, receiver), back)
        FROM (
          SELECT target, part, owner, ARRAY(
            SELECT item FROM unnest(acl) item
            WHERE owner::regrole::text = '{AppRole.OfMaskedBranch}' OR NOT starts_with(item::text, '{AppRole.OfMaskedBranch}=')) AS acl
          FROM lists) kept, generate_subscripts(acl, 1) i, LATERAL (
          SELECT min(receiver), min(giver), string_agg(format('GRANT %s ON %s TO %s%s;', privileges, target, receiver, option), '')
          FROM (
            SELECT {Grantee}, nullif(grantor, owner)::regrole::text, CASE WHEN is_grantable THEN ' WITH GRANT OPTION' END,
              string_agg(privilege_type || part, ', ')
            FROM aclexplode(ARRAY[acl[i]]) GROUP BY 1, 2, 3) g (receiver, giver, option, privileges)) item (receiver, giver, grants),
          LATERAL (SELECT 'SET LOCAL ROLE ' || giver || ';', CASE WHEN giver IS NOT NULL THEN 'SET LOCAL ROLE NONE;' END) r (become, back)
        ORDER BY target, part, i
        """;
}
