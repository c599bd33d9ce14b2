/** API18: the OpenAPI document of a node. Loaded when it is first asked for. */

import type { ClusterId } from '@baton/shared/base/ids'
import type { OperatorAction } from '@baton/shared/core/mastership/registry/messages'
import { forGenerators, operationIdOf } from '@baton/shared/wire/generated-clients'
import { OPERATIONS, restoreRefusal } from '@baton/shared/wire/operations'
import * as z from 'zod'
import { VERSION } from '../../platform/program/version.ts'
import { credentialFor } from '../access/credentials.ts'
import { ROUTES, type Route, type RouteName } from '../route-table.ts'
import { ANSWERS, COMPONENTS, errorAnswer, type RouteAnswer, refusalAnswer } from './answers.ts'

const SCHEMAS = '#/components/schemas/'
/** Describes what is sent: a field with a default is optional, and an object that is not strict may have more fields. */
const AS_SENT = { io: 'input' } as const
const SECURITY = { none: [], client: [{}, { client: [] }], operator: [{ operator: [] }] }

export function openApiDocument(): object {
  const paths: Record<string, Record<string, object>> = {}
  for (const name of Object.keys(ROUTES) as RouteName[]) {
    const [method, pattern] = name.split(' ') as [string, string]
    for (const [path, operation] of operationsOf(pattern, ROUTES[name], ANSWERS[name])) {
      const template = path.replace(/:(\w+)/g, '{$1}')
      const security = SECURITY[credentialFor(method, path.replaceAll(':', ''), undefined)]
      paths[template] = { ...paths[template], [method.toLowerCase()]: { ...operation, security } }
    }
  }
  const { schemas } = z.toJSONSchema(COMPONENTS, { ...AS_SENT, uri: (id) => SCHEMAS + id })
  return forGenerators({
    openapi: '3.1.0',
    info: {
      title: 'Baton node',
      version: VERSION,
      description:
        'The HTTP API of a node. shared/formats/signing.md in the package says how to make the bytes of a transaction.',
      license: { name: 'Apache-2.0', identifier: 'Apache-2.0' },
    },
    paths,
    components: {
      schemas: Object.fromEntries(Object.entries(schemas).map(([id, schema]) => [id, bare(schema)])),
      securitySchemes: {
        client: {
          type: 'http',
          scheme: 'bearer',
          description: 'If the node asks for a token or a client certificate.',
        },
        operator: { type: 'http', scheme: 'bearer', description: 'An operator token.' },
      },
    },
  })
}

/** Each operation of an arbiter node has a body of its own, and so a path of its own. */
function operationsOf(path: string, route: Route, answer: RouteAnswer): readonly (readonly [string, object])[] {
  if (!path.endsWith('/:act')) return [[path, operationOf(route, answer, errorAnswer)]]
  return Object.entries(OPERATIONS)
    .filter(([name]) => restoreRefusal(name as OperatorAction['act'], '' as ClusterId) === null)
    .map(([name, { role, summary, body }]) => {
      const operation = operationOf({ ...route, id: operationIdOf(name), summary }, answer, refusalAnswer)
      const requestBody = { required: true, content: { 'application/json': { schema: inline(body) } } }
      return [path.replace(':act', name), { ...operation, description: `Needs the role ${role}.`, requestBody }]
    })
}

function operationOf(route: Route, { body, description, orNot }: RouteAnswer, error: z.ZodType): object {
  const parameters = (['path', 'query', 'header'] as const).flatMap((place) => parametersOf(place, route[place]))
  const content = typeof body === 'string' ? { [body]: { schema: { type: 'string' } } } : jsonOf(reference(body))
  const no = () => jsonOf({ anyOf: [reference(body as z.ZodType), reference(error)] })
  return {
    operationId: route.id,
    summary: route.summary,
    ...(parameters.length > 0 && { parameters }),
    ...(route.body && { requestBody: requestBodyOf(route.body) }),
    responses: {
      200: { description: description ?? 'Success.', content },
      ...(orNot && { 503: { description: 'It is not, or the node is too busy to say.', content: no() } }),
      default: {
        description: 'An error. After status 503, try again or ask another node.',
        content: jsonOf(reference(error)),
      },
    },
  }
}

function parametersOf(place: 'path' | 'query' | 'header', schema: z.ZodObject | undefined): readonly object[] {
  return Object.entries<z.ZodType>(schema?.shape ?? {}).map(([name, field]) => {
    const { description, ...rest } = inline(field)
    const absent = field.safeParse(undefined)
    // zod leaves out the default of a value that is converted.
    const usual = absent.data === undefined ? {} : { default: absent.data }
    return { name, in: place, required: !absent.success, description, schema: { ...rest, ...usual } }
  })
}

function requestBodyOf({ json, cbor }: NonNullable<Route['body']>): object {
  const bytes = { type: 'string', format: 'binary', description: cbor }
  return {
    required: true,
    content: { ...jsonOf(inline(json)), ...(cbor && { 'application/cbor': { schema: bytes } }) },
  }
}

function jsonOf(schema: object): object {
  return { 'application/json': { schema } }
}

function reference(schema: z.ZodType): object {
  return { $ref: SCHEMAS + COMPONENTS.get(schema)!.id }
}

function inline(schema: z.ZodType): z.core.JSONSchema.BaseSchema {
  return bare(z.toJSONSchema(schema, AS_SENT))
}

/** Inside the document a schema has neither a dialect nor an address of its own. */
function bare({ $schema: _dialect, $id: _address, ...schema }: z.core.JSONSchema.BaseSchema) {
  return schema
}
